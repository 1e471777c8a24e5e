// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// startPatientCluster starts the web group on the DC of a cluster with fencing whose ring waits ten minutes for a silent
// node. A failover within the test's time limits therefore shows that evidence was used.
func startPatientCluster(t *testing.T) (c *cluster, active *lab.Node) {
	t.Helper()
	c = startWithTotem(t, "token: 600000")
	trusted := strings.Replace(fenceDevice, "</instance_attributes>",
		`<nvpair id="fence-trust" name="pcmk_trust_off" value="true"/></instance_attributes>`, 1)
	active = c.placeWebGroup(c.startWeb(options{"stonith-enabled": "true"}, trusted), true)
	c.awaitLogOfOthers(active, "can report the power loss of a node\" target="+active.Name)
	return c, active
}

// awaitLogOfOthers waits until a node other than the given one has logged a text.
func (c *cluster) awaitLogOfOthers(not *lab.Node, text string) {
	c.t.Helper()
	lab.Until(c.t, settleTimeout, "a log entry", func() error {
		for _, n := range c.members() {
			if n != not && strings.Contains(n.Journal(c.t.Context()), text) {
				return nil
			}
		}
		return fmt.Errorf("no other node than %s has logged %q", not.Name, text)
	})
}

// checkHistoryNames checks that "crm history" shows the given evidence.
func (c *cluster) checkHistoryNames(n *lab.Node, evidence string) {
	c.t.Helper()
	// Remove ssh from the node, so that the report does not wait for the node that is gone.
	if err := n.WriteFile("/usr/local/bin/ssh", 0o755, "#!/bin/sh\nexit 255\n"); err != nil {
		c.t.Fatal(err)
	}
	if r := c.try(n, "crm", "history", "events"); !strings.Contains(r.Stdout, "evidence="+evidence) {
		c.t.Errorf("the history does not name the evidence %s: %v", evidence, r)
	}
}

func TestPowerLossIsDetectedAtOnceButPauseIsTolerated(t *testing.T) {
	c, active := startPatientCluster(t)
	active.Freeze()
	c.awaitLogOfOthers(active, "a silent node has power")
	active.Thaw()
	c.awaitOnline(c.members()...)
	if now := c.awaitWebNode(settleTimeout); now != active || len(c.Fence().Records()) > 0 {
		t.Fatalf("after a pause of %s, the group runs on %s; fencings: %v", active.Name, now.Name, c.Fence().Records())
	}

	c.Fence().Refuse(true)
	active.Kill()
	c.awaitLogOfOthers(active, "evidence=power_off")
	lab.Until(t, settleTimeout, "an attempt to fence", func() error {
		if len(c.Fence().Records()) == 0 {
			return fmt.Errorf("nobody has tried to fence %s", active.Name)
		}
		return nil
	})
	lab.For(t, 3*time.Second, "the status answer does not count as a fencing", c.notHeld(addressThing))
	c.Fence().Refuse(false)
	c.checkHistoryNames(c.awaitMove(active, settleTimeout), "power_off")
}

// This test uses Debian's fence_kdump and fence_kdump_send. The crashed node drops the ring's packets, so that only the
// announcement shows that it is gone.
func TestCrashDumpIsDetectedAndNotCutShort(t *testing.T) {
	needPackages(t, lab.Packages{Names: []string{"fence-agents"}, Cache: tier.Software("fence-agents")})
	c, active := startPatientCluster(t)
	c.run(active, "crm", "configure", "primitive", "dump", "stonith:fence_kdump", "pcmk_host_list=node1,node2,node3")
	c.run(active, "crm", "configure", "fencing_topology", "pattern:node.*", "dump", "fence")
	c.run(active, "crm_resource", "--wait")
	send := "$(ls /usr/lib*/fence*/fence_kdump_send /usr/*/fence_kdump_send 2>/dev/null | head -n 1) --interval=2"
	for _, n := range c.members() {
		if n != active {
			send += " " + n.Address().String()
		}
	}
	c.run(active, "systemd-run", "--service-type=exec", "sh", "-c", "until [ -e /run/crashed ]; do sleep 0.1; done; exec "+send)
	c.run(active, "sh", "-c", "nft add rule inet lab block udp dport 5405 drop; "+
		"systemctl kill --signal=STOP 'quorate-*.service'; systemctl stop labweb; umount "+lab.WebRoot+"; "+
		"ip address del "+floatingIP.String()+"/24 dev eth0; touch /run/crashed")
	c.awaitLogOfOthers(active, "evidence=crash_dump")
	to := c.awaitMove(active, settleTimeout)
	if records := c.Fence().Records(); len(records) > 0 || !active.Running() {
		t.Errorf("the dump was cut short: %v", records)
	}
	c.checkHistoryNames(to, "crash_dump")
}
