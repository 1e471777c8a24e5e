// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// The daemon's stop command releases its address. The reload takes 6 s of the 15 s stop timeout.
func TestDaemonRunsItsStopCommandAfterShortReload(t *testing.T) {
	unit := idleService + "ExecStartPre=" + addAddressCommand + "\nExecStop=" + deleteAddressCommand + "\nExecReload=/bin/sleep 6\n"
	for name, command := range map[string]string{"idle": "true", "reloading": "systemctl reload --no-block vip"} {
		t.Run(name, func(t *testing.T) { moveAddressUnit(t, map[string]string{"vip.service": unit}, command) })
	}
}

// A bound unit does the resource's work however the resource starts it.
func TestStopWaitsForIndirectlyStartedWorker(t *testing.T) {
	const service = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart="
	for name, unit := range map[string]string{
		"directly": "[Unit]\nWants=worker.service\n" + service + "/bin/true\n",
		"target":   "[Unit]\nWants=workers.target\n" + service + "/bin/true\n",
		"command":  service + "/bin/systemctl start --no-block worker\n",
	} {
		t.Run(name, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{
				"vip.service":    unit,
				"workers.target": "[Unit]\nWants=worker.service\n",
				"worker.service": "[Unit]\nBindsTo=vip.service\n" + addressUnit("oneshot", "/bin/sh -c 'sleep 6; "+deleteAddressCommand+"'"),
			}, "true")
		})
	}
}

// The script was started through its generated unit. Each stop takes 9 s of the 15 s stop timeout.
func TestInitScriptWithFixedPauseStopsInTime(t *testing.T) {
	const script = `#!/bin/sh
case $1 in
start) touch /run/db.up ;;
status) [ -e /run/db.up ] || exit 3 ;;
stop) rm -f /run/db.up; sleep 9 ;;
esac
`
	for _, command := range []string{"stop pacemaker", "poweroff"} {
		t.Run(command, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": script})
			c.run(c.Node(1), "systemctl", "start", "db")
			c.startGroupOnNode1("lsb:db")
			c.leaveWithoutFencing("systemctl "+command, "r0")
		})
	}
}
