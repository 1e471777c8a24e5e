// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestBoothMovesTicketAwayFromLostSite(t *testing.T) {
	t.Parallel()
	needServers(t)
	newUnconfiguredCluster(t).runManualPage("sites")
}

const (
	siteList = ` -s "node1=198.51.100.101 node2=198.51.100.102 node3=198.51.100.103"`
	geoInit  = "crm cluster geo_init -y -t main --expire 20 --acquire-after 8" + siteList
)

// newBoothSites returns three single-node clusters that run booth. Each cluster is named after its node.
func newBoothSites(t *testing.T) *cluster {
	t.Helper()
	needServers(t)
	c := newUnconfiguredCluster(t)
	one, two := c.Node(1), c.Node(2)
	c.onAll("quorate init -y -n $(uname -n) -i eth0")
	// On some kernels, the booth daemon hangs. In that case, the setup command must explain the problem and leave
	// no files behind.
	if r := c.runAs(one, "root", geoInit); r.Code != 0 {
		if t.Log(r); !strings.Contains(r.Stderr, "disable_ipv6") || c.run(one, "ls", "/etc/booth") != "" {
			t.Fatal("geo_init did not explain the hang, or left files behind")
		}
	}
	c.onAll("sysctl net.ipv6.conf.all.disable_ipv6=1")
	c.run(one, "sh", "-c", geoInit)
	c.onAll("crm cluster geo_join -y -c node1" + siteList)
	for line, want := range map[string]string{
		geoInit + " -t other":                                      "has another /etc/booth/booth.conf",
		strings.Replace(geoInit, ".102", ".12", 1):                 "choose an unused address",
		"crm cluster geo_join -y -c node1 -s west=198.51.100.102":  "this cluster, node2, is not one of the sites",
		"crm cluster geo_join -y -c node1 -s node2=198.51.100.104": "is not a site in booth.conf",
		"crm cluster geo_init_arbitrator -y -c node1":              "a cluster node cannot be the arbitrator",
	} {
		if r := c.runAs(two, "root", line); r.Code == 0 || !strings.Contains(r.Stderr, want) {
			t.Errorf("want %q: %v", want, r)
		}
	}
	return c
}

func TestBoothAppliesEachTicketLossPolicy(t *testing.T) {
	t.Parallel()
	c := newBoothSites(t)
	first := c.Node(1)
	for _, n := range c.members() {
		c.crmConfigure(n, `primitive fence stonith:fence_lab pcmk_host_list=`+n.Name+`
property stonith-enabled=true
primitive shop ocf:heartbeat:IPaddr2 ip=198.51.100.100
primitive archive ocf:quorate:Dummy
primitive ledger ocf:quorate:Stateful
clone ledgers ledger meta promotable=true
rsc_ticket shop-here main: shop loss-policy=stop
rsc_ticket archive-here main: archive loss-policy=freeze
rsc_ticket ledger-here main: ledgers:Promoted loss-policy=demote`)
		c.run(n, "crm_resource", "--wait")
	}
	c.run(first, "booth", "grant", "-w", "main")
	c.awaitOutput(first, "crm_mon -1 && crm resource locate shop", "Promoted: [ node1 ]", "running on")
	if c.try(c.Node(2), "booth", "grant", "-w", "main").Code == 0 {
		t.Error("a second site was granted the ticket")
	}
	// After a restart, booth reads the ticket and its attributes from the CIB.
	c.run(first, "sh", "-ec", "geostore set -t main replica fresh; crm resource restart booth-site")
	c.awaitOutput(first, "booth list && geostore get -t main replica", "leader: 198.51.100.101", "fresh")

	second := c.cutOffSite(first, "stop")
	c.awaitOutput(first, "crm_mon -1 && crm resource locate archive", "Unpromoted: [ node1 ]", "archive is running")
	c.awaitOutput(second, "crm_mon -1", "Promoted: [ "+second.Name)
	c.doManualStep("restore the network of node1")
	c.awaitLine(first, "booth list", `leader: 198.51.100.10[23]`)

	c.crmConfigure(second, "rsc_ticket shop-here main: shop loss-policy=fence")
	third := c.cutOffSite(second, "fence")
	if r := c.Fence().Records(); len(r) != 1 || r[0].Node != second.Name {
		t.Errorf("got fencing operations %+v, want one for the disconnected site", r)
	}
	c.run(third, "booth", "revoke", "main")
	lab.Until(t, settleTimeout, "no node has the address", c.notHeld(addressThing))
}

// cutOffSite disconnects the site "lost", which runs the service, from the network. It returns the site that takes
// the service over.
func (c *cluster) cutOffSite(lost *lab.Node, policy string) (next *lab.Node) {
	c.t.Helper()
	c.doManualStep("cut the network of " + lost.Name)
	c.logMeasurement("site cut off, loss-policy="+policy+": time until another site has the address", lab.Until(c.t, pageTimeout, "another site has the address", func() error {
		holders := c.witness.Holders(addressThing)
		if len(holders) != 1 || holders[0] == lost.Name {
			return fmt.Errorf("the address is on %v", holders)
		}
		next = c.ByName(holders[0])
		return nil
	}))
	return next
}
