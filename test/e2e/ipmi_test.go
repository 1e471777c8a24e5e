// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

//go:embed testdata/bmc.sh
var startBMC string

// This test uses Debian's fence_ipmilan and ipmitool, and OpenIPMI's simulator as the management controller of the DC.
func TestIPMIEvidenceTellsPowerLossFromPause(t *testing.T) {
	needPackages(t, lab.Packages{Names: []string{"fence-agents", "ipmitool", "openipmi"}, Cache: tier.Software("ipmi")})
	c := startWithTotem(t, "token: 30000")
	active := c.placeWebGroup(c.startWeb(noFencing), true)
	bmc := c.otherNode(active)
	c.run(bmc, "sh", "-ec", startBMC, "sh", active.Name)
	c.awaitOutput(bmc, "ss -lnu", ":623")
	// Without a cipher, ipmitool waits 15 s for a list of ciphers, which the simulator never sends.
	c.commitLines("primitive bmc stonith:fence_ipmilan params ip=198.51.100.50 lanplus=1 cipher=3 username=admin password=secret " +
		"pcmk_host_list=" + active.Name + "\nproperty stonith-enabled=true")
	c.awaitLogOfOthers(active, "can report the power loss of a node\" target="+active.Name)
	c.awaitIdle()

	ring := c.run(bmc, "corosync-cmapctl", "runtime.members.")
	active.Freeze()
	c.checkStaysOn(active, 20*time.Second)
	active.Thaw()
	c.awaitLogOfOthers(active, "a silent node has power")
	c.awaitMessagingLog(bmc, "a member was silent and has recovered")
	c.awaitIdle()
	c.checkStaysOn(active, 5*time.Second) // The nodes ask about a new silence at once only after a rest.
	if now, switched := c.run(bmc, "corosync-cmapctl", "runtime.members."), c.run(bmc, "cat", "/run/bmc.log"); now != ring || switched != "" {
		t.Fatalf("the pause disturbed the node; the power was switched %q; the members were\n%s\nand are\n%s", switched, ring, now)
	}

	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	began := time.Now()
	active.Kill()
	c.logMeasurement("from the power loss to the takeover", c.awaitTakeover(client, active).To.Sub(began))
	if switched := c.run(bmc, "cat", "/run/bmc.log"); !strings.Contains(switched, "on") {
		t.Errorf("the group has moved, but the node was not rebooted; the power was switched %q", switched)
	}
	to := c.awaitMove(active, settleTimeout)
	for _, n := range []*lab.Node{to, c.otherNode(to, active)} {
		c.awaitMessagingLog(n, "name="+active.Name+` evidence=power_off detail="reported by bmc"`)
	}
	c.checkHistoryNames(to, "power_off")
}
