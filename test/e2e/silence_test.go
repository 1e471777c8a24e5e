// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// startWithTotem starts three nodes with additional lines in the totem section.
func startWithTotem(t *testing.T, lines ...string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.configureNode(n, strings.Replace(lab.CorosyncConf(3), "version: 2", "version: 2\n\t"+strings.Join(lines, "\n\t"), 1))
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	return c
}

// awaitMessagingLog waits until the log of messagingd on a node contains a text.
func (c *cluster) awaitMessagingLog(n *lab.Node, text string) {
	c.t.Helper()
	lab.Until(c.t, settleTimeout, n.Name+" logs "+text, func() error {
		if log := c.run(n, "journalctl", "-b", "-u", "quorate-messagingd"); !strings.Contains(log, text) {
			return errors.New(log[max(len(log)-2000, 0):])
		}
		return nil
	})
}

// This test checks that a node stays a member during a pause that is longer than both the token timeout and the units'
// WatchdogSec, but shorter than token + consensus. No daemon may be restarted, and the other nodes must report the pause.
func TestPauseWithinConsensusIsToleratedAndReported(t *testing.T) {
	c := startWithTotem(t, "token: 15000", "consensus: 25000")
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitIdle()
	observer := c.otherNode(active)
	ring := c.run(observer, "corosync-cmapctl", "runtime.members.")
	c.checkStaysOn(active, 6*time.Second) // Daemons that started before messagingd learn the tolerance with their first ping.
	const listDaemons = "systemctl show --property=MainPID --value 'quorate-*d.service' | sort -n"
	daemons := c.run(active, "sh", "-c", listDaemons)

	active.Freeze()
	c.checkStaysOn(active, 32*time.Second)
	active.Thaw()
	c.awaitMessagingLog(observer, "a member was silent and has recovered")
	c.awaitOnline(c.members()...)
	c.checkStaysOn(active, 2*time.Second)
	if now := c.run(observer, "corosync-cmapctl", "runtime.members."); now != ring || len(c.Fence().Records()) > 0 {
		t.Errorf("fencings: %v; the members were\n%s\nand are\n%s", c.Fence().Records(), ring, now)
	}
	if now := c.run(active, "sh", "-c", listDaemons); now != daemons {
		t.Errorf("the daemons were\n%s\nand are\n%s", daemons, now)
	}
	if out := c.try(observer, "quorate", "check").Stdout; !strings.Contains(out, "[pause] "+active.Name+" was silent for 3") {
		t.Errorf("quorate check does not report the pause:\n%s", out)
	}
}

// This test checks that evidence ends the wait for a node. The timeouts are so long that the test fails otherwise.
func TestClosedPortEndsWaitForNode(t *testing.T) {
	c := startWithTotem(t, "token: 120000")
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	for _, fault := range []struct {
		name   string
		inject func(n *lab.Node)
	}{
		{"messagingd stays down", func(n *lab.Node) {
			c.overrideMessaging(n, "Restart=no")
			n.Signal("messagingd", syscall.SIGKILL)
		}},
		{"messagingd cannot start", func(n *lab.Node) {
			c.configureNode(n, "totem {\n")
			n.Signal("messagingd", syscall.SIGKILL)
		}},
		{"reboot without messagingd", func(n *lab.Node) {
			c.Fence().Lie(true) // the device must not interrupt the boot; the node runs nothing anyway
			n.Kill()
			if err := n.Boot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		c.awaitIdle()
		conf, fencings := c.run(active, "cat", "/etc/corosync/corosync.conf"), len(c.Fence().Records())
		client := c.Fetch(floatingIP)
		lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
		began := time.Now()
		fault.inject(active)
		c.logMeasurement(fault.name+": from the fault to the takeover", c.awaitTakeover(client, active).To.Sub(began))
		client.Stop()
		if len(c.Fence().Records()) == fencings {
			t.Fatalf("%s: the group has moved without a fencing", fault.name)
		}
		lost := active
		active = c.awaitMove(lost, settleTimeout)
		for _, n := range []*lab.Node{active, c.otherNode(active, lost)} {
			c.awaitMessagingLog(n, "name="+lost.Name+" evidence=port_closed")
		}
		lost.Kill()
		c.configureNode(lost, conf)
		c.boot(lost)
		c.awaitOnline(c.members()...)
	}
}
