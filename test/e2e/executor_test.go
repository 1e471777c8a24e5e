// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"runtime"
	"testing"
	"time"
)

const slowAgentPath = "/usr/lib/ocf/resource.d/heartbeat/Slow"

// This test restarts lrmd while a resource is moving. No node may be fenced, and the resource must not run twice. The
// resource moves from node1 to node2. The test restarts lrmd on node1 during the stop, and on node2 during the start.
// The resource agent runs its commands in a new session, as su does, so the commands keep running when lrmd dies.
func TestResourceMovesDespiteExecutorRestartsOnBothNodes(t *testing.T) {
	t.Parallel()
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
			// Keep watching for a duplicate address, in case an interrupted start completes late.
			time.Sleep(4 * time.Second)
			if r := c.Fence().Records(); len(r) > 0 {
				t.Errorf("%s was fenced", r[0].Node)
			}
		})
	}
}

// This test checks that a stop operation in progress keeps running when the executor (lrmd) crashes or restarts under
// systemd. The new executor must wait for that stop instead of repeating it. A repeated stop would be unsafe, because
// Debian's Delay agent answers it with "already stopped". The resource would then move while the first stop is still
// running.
func TestStopOperationSurvivesExecutorRestartUnderSystemd(t *testing.T) {
	t.Parallel()
	const delay = 25 * time.Second
	for name, command := range map[string]string{
		"crash":         "systemctl kill --kill-whom=main -s KILL quorate-lrmd",
		"clean restart": "systemctl restart quorate-lrmd",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, nil)
			c.crmConfigure(c.Node(1), "primitive slow ocf:heartbeat:Delay params startdelay=0 mondelay=0 stopdelay=25 op stop timeout=60s\n"+
				"location home slow 100: node1")
			c.awaitResourceOn("slow", c.Node(1))
			c.awaitIdle()
			began := time.Now()
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitLine(c.Node(1), "pgrep -a sleep", "sleep 25")
			c.run(c.Node(1), "sh", "-c", command)
			c.awaitResourceOn("slow", c.Node(2))
			if took := time.Since(began); took < delay {
				t.Errorf("the resource moved after %v, but its stop takes %v", took, delay)
			}
			if r := c.Fence().Records(); len(r) > 0 {
				t.Errorf("%s was fenced", r[0].Node)
			}
		})
	}
}

// This test checks that monitors do not time out when they slow each other down. All monitors take the same lock,
// so only one makes progress at a time. This simulates a busy disk, or a tool with a global lock. If the executor
// stays within its limit on concurrent operations, each monitor finishes well before its timeout.
func TestMonitorsDoNotTimeOutUnderContention(t *testing.T) {
	const script = `#!/bin/sh
state=/run/${0##*/}.active
case $1 in
start) touch $state ;;
stop) rm -f $state; echo ${0##*/} >>/run/stopped ;;
status) [ -e $state ] || exit 3; [ ! -e /run/delay ] || flock /run/delay sleep $(cat /run/delay) ;;
esac
`
	limit := max(4, 2*runtime.NumCPU())
	files, text := map[string]string{}, ""
	for i := range 4 * limit {
		files[fmt.Sprintf("/etc/init.d/s%d", i)] = script
		text += fmt.Sprintf("primitive s%d lsb:s%[1]d op monitor interval=10s timeout=20s\n", i)
	}
	const round = 12 * time.Second // the time needed to finish as many monitors as the executor can run at once
	c := clusterWithUnits(t, files)
	n := c.Node(1)
	c.run(n, "crm_standby", "-N", "node2", "-v", "on")
	c.crmConfigure(n, text)
	c.awaitResourceOn("s0", n)
	c.awaitIdle()
	c.run(n, "sh", "-c", fmt.Sprintf(": >/run/stopped; echo %f >/run/delay", round.Seconds()/float64(limit)))
	time.Sleep(time.Minute)
	if stopped := c.run(n, "cat", "/run/stopped"); stopped != "" {
		t.Errorf("healthy resources were stopped: %q", stopped)
	}
}
