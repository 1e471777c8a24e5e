// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that a unit's stop command runs even if the cluster stops the unit during a reload. Only that
// command releases the floating IP address. The reload takes 6 s, and the stop timeout is 15 s.
func TestStopCommandRunsAfterShortReload(t *testing.T) {
	t.Parallel()
	unit := idleService + "ExecStartPre=" + addAddressCommand + "\nExecStop=" + deleteAddressCommand + "\nExecReload=/bin/sleep 6\n"
	for name, command := range map[string]string{"idle": "true", "reloading": "systemctl reload --no-block vip"} {
		t.Run(name, func(t *testing.T) { moveAddressUnit(t, map[string]string{"vip.service": unit}, command) })
	}
}

// This test checks that the stop of a resource waits for a worker unit that is tied to the resource with BindsTo=.
// That must hold whether the resource starts the worker directly, through a systemd target or with a systemctl
// command.
func TestStopWaitsForIndirectlyStartedWorker(t *testing.T) {
	t.Parallel()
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

// This test checks that an init script with a slow stop action does not cause fencing when its node leaves the
// cluster. The script was started through the unit that systemd generates for it. Each run of the stop action
// takes 9 s, so two consecutive runs would exceed the stop timeout of 15 s.
func TestSlowInitScriptStopsWithinTimeout(t *testing.T) {
	t.Parallel()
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
