// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const slowAgentPath = "/usr/lib/ocf/resource.d/heartbeat/Slow"

// The agent does its work in another session, as it would with su, so that work outlives the executor.
func TestMoveSurvivesRestartsOfBothExecutors(t *testing.T) {
	agent := fmt.Sprintf(`#!/bin/sh
held() { ip address show lo | grep -q %s; }
echo $1 >>/run/actions
case $1 in
start) setsid -w sh -c 'sleep 4; %s'; held ;;
stop) setsid -w sh -c 'sleep 4; %s'; ! held ;;
monitor) held || exit 7 ;;
*) exec quorate ocf Dummy $1 ;;
esac
`, floatingIP, addAddressCommand, deleteAddressCommand)
	for name, command := range map[string]string{
		"crash":         "systemctl kill --kill-whom=main -s KILL quorate-lrmd",
		"clean restart": "systemctl restart quorate-lrmd",
		"lost journal":  ": >/run/quorate/lrmd/journal; systemctl kill --kill-whom=main -s KILL quorate-lrmd",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{slowAgentPath: agent})
			c.startGroupOnNode1("ocf:heartbeat:Slow")
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			for i, action := range []string{"stop", "start"} {
				c.awaitLine(c.Node(i+1), "cat /run/actions", action)
				c.run(c.Node(i+1), "sh", "-c", command)
			}
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "off")
			c.awaitLine(c.Node(1), "ip address show lo", floatingIP.String())
			time.Sleep(4 * time.Second) // The witness notices if an interrupted start completes late.
			if r := c.Fence().Records(); len(r) > 0 {
				t.Errorf("%s was fenced", r[0].Node)
			}
		})
	}
}

// Monitors that hang, for example on a dead file server, must not hide the failure of an unrelated resource.
func TestHungMonitorsDoNotDelayOtherRecoveries(t *testing.T) {
	const agent = "#!/bin/sh\n[ $1 = monitor ] && [ -e /run/hang ] && sleep 600\nexec quorate ocf Dummy $1\n"
	slots := max(4, 2*runtime.NumCPU())
	for name, count := range map[string]int{"one free slot": slots - 1, "no free slot": slots} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{slowAgentPath: agent, "app.service": idleService})
			n := c.Node(1)
			c.run(n, "crm_standby", "-N", "node2", "-v", "on")
			text := "primitive app systemd:app op monitor interval=1s\n"
			for i := range count {
				text += fmt.Sprintf("primitive slow%d ocf:heartbeat:Slow op monitor interval=1s timeout=120s\n", i)
			}
			c.crmConfigure(n, text)
			c.run(n, "crm_resource", "--wait")
			c.run(n, "sh", "-c", "touch /run/hang; sleep 3; systemctl stop app")
			lab.Until(t, settleTimeout, "app is recovered", func() error {
				if c.try(n, "systemctl", "is-active", "app").Code != 0 {
					return fmt.Errorf("app is down, and the status is:\n%s", c.run(n, "crm_mon", "-1"))
				}
				return nil
			})
		})
	}
}
