// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a node is fenced if the stop action of an init script fails, even if systemd ran that action
// instead of the cluster. The stop action fails halfway: the status action then reports "stopped", but the floating IP
// address has not been released. An unrelated unit stops slowly, which delays the node's shutdown.
func TestFailedStopOfInitScriptIsNoticed(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"slow.service": "[Unit]\nBefore=quorate-messagingd.service\n" + idleService + "ExecStop=/bin/sleep 10\n",
		"/etc/init.d/db": `#!/bin/sh
case $1 in
start) touch /run/db.up; ` + addAddressCommand + ` ;;
status) [ -e /run/db.up ] || exit 3 ;;
stop) rm -f /run/db.up; sleep 2; [ -e /run/db.stuck ] && exit 1; ` + deleteAddressCommand + `; exit 0 ;;
esac
`,
	}
	for _, command := range []string{"stop --no-block pacemaker", "poweroff"} {
		t.Run(command, func(t *testing.T) {
			c := clusterWithUnits(t, files)
			c.run(c.Node(1), "systemctl", "start", "db", "slow")
			c.startGroupOnNode1("lsb:db")
			c.run(c.Node(1), "touch", "/run/db.stuck")
			c.try(c.Node(1), strings.Fields("systemctl "+command)...)
			c.awaitResourceOn("r0", c.Node(2))
			time.Sleep(time.Second) // Give the test harness time to notice a duplicate address.
			if len(c.Fence().Records()) == 0 {
				t.Error("the resource moved without fencing although its stop failed")
			}
		})
	}
}
