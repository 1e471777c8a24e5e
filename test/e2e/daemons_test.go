// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// A daemonName identifies a daemon for the test to kill. If the field keepsGoing is true, the node's resources must
// keep running after that daemon has been killed.
type daemonName struct {
	name       string
	keepsGoing bool
}

// daemons lists the daemons of a node. By default, these are Quorate's daemons, and resources must keep running
// when any of them is killed.
//
// If $E2E_UNITS is set, the list contains the daemons of corosync and Pacemaker instead. Resources are allowed to
// move when corosync is killed, because the node then briefly leaves the cluster.
func daemons() []daemonName {
	if os.Getenv("E2E_UNITS") != "" {
		return []daemonName{
			{"corosync", false},
			{"pacemaker-based", true},
			{"pacemaker-execd", true},
			{"pacemaker-schedulerd", true},
			{"pacemaker-controld", true},
			{"pacemaker-attrd", true},
			{"pacemaker-fenced", true},
		}
	}
	return []daemonName{{"messagingd", true}, {"cibd", true}, {"lrmd", true}, {"pengined", true}, {"transitiond", true}, {"crmd", true}}
}

// pingConstraint bans the web group from nodes that lack the pingd attribute. That attribute is
// normally set by ocf:pacemaker:ping. If a node loses the attribute even briefly, the group
// moves away.
const pingConstraint = `<rsc_location id="connected" rsc="web"><rule id="connected-rule" boolean-op="or" score="-INFINITY">
  <expression id="connected-unknown" attribute="pingd" operation="not_defined"/>
  <expression id="connected-none" attribute="pingd" operation="lte" value="0" type="number"/>
</rule></rsc_location>`

// This test kills each daemon in turn with SIGKILL, first on the DC and then on another node. Fencing and a long token
// timeout give messagingd time to restart on a busy machine. Without fencing, a node stops its services after a second.
func TestClusterRecoversFromKilledDaemons(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.configureNode(n, strings.Replace(lab.CorosyncConf(3), "token: 800", "token: 15000", 1))
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	for _, n := range c.members() {
		c.run(n, "attrd_updater", "-n", "pingd", "-U", "1000")
	}
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.run(active, "cibadmin", "-C", "-o", "constraints", "-X", pingConstraint)
	for _, onDC := range []bool{true, false} {
		for _, d := range daemons() {
			victim := c.dc()
			role := "the DC"
			if !onDC {
				victim, role = c.otherNode(victim), "another node"
			}
			t.Run(d.name+" on "+role, func(t *testing.T) {
				sub := *c
				sub.t = t
				// Move the group to the node whose daemon will be killed.
				active = sub.placeWebGroup(active, onDC)
				if !onDC && active != victim {
					victim = active
				}
				active = sub.killDaemon(victim, active, d)
			})
			if t.Failed() {
				return // the next subtest would start from an unknown state
			}
		}
	}
}

// killDaemon kills one daemon, waits until the cluster has recovered, and returns the node that runs the web group.
func (c *cluster) killDaemon(victim, active *lab.Node, d daemonName) *lab.Node {
	c.t.Helper()
	before := c.run(active, "systemctl", "show", "-P", "MainPID", lab.WebUnit)
	old, killed := victim.Processes(d.name), time.Now()
	if victim.Signal(d.name, syscall.SIGKILL) != 1 {
		c.t.Fatalf("%s on %s: got processes %v, want exactly one", d.name, victim.Name, old)
	}
	lab.Until(c.t, settleTimeout, d.name+" is back", func() error {
		if now := victim.Processes(d.name); len(now) != 1 || now[0] == old[0] {
			return fmt.Errorf("the PIDs are %v and were %v", now, old)
		}
		return nil
	})
	took := c.awaitOnline(c.members()...)
	now := c.awaitWebNode(settleTimeout)
	c.awaitStatus(now, settleTimeout, "the group is started", webRunsOn(now))
	c.awaitIdle()
	c.logMeasurement("kill -9 of "+d.name+": time until the cluster recovered", took)
	if !d.keepsGoing {
		return now
	}
	after := c.run(now, "systemctl", "show", "-P", "MainPID", lab.WebUnit)
	if now != active || after != before {
		c.t.Errorf("the web server was restarted: it was process %s on %s, and is now process %s on %s",
			strings.TrimSpace(before), active.Name, strings.TrimSpace(after), now.Name)
	}
	c.checkAddressStayed(active, killed)
	return now
}

// awaitIdle waits until the DC is in state S_IDLE.
func (c *cluster) awaitIdle() {
	c.t.Helper()
	lab.Until(c.t, settleTimeout, "the DC is idle", func() error {
		dc := c.dc()
		if r := c.try(dc, "crmadmin", "-S", dc.Name); !strings.Contains(r.Stdout, "S_IDLE") {
			return errors.New(r.String())
		}
		return nil
	})
}
