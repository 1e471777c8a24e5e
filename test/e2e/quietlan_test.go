// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// quietLAN holds the totem settings that the manual gives for a quiet LAN.
var quietLAN = []string{"token: 150", "token_coefficient: 0", "join: 30"}

const addressOnly = `<primitive id="ip" class="ocf" provider="quorate" type="IPaddr2">
  <instance_attributes id="ip-params"><nvpair id="ip-ip" name="ip" value="198.51.100.100"/></instance_attributes>
</primitive>`

const keepalivedConf = `vrrp_instance web {
	version 3
	state BACKUP
	nopreempt
	interface eth0
	virtual_router_id 51
	advert_int 0.1
	virtual_ipaddress {
		198.51.100.100/24
	}
}
`

// This test measures how long an address is unreachable after a power loss, with the settings for a quiet LAN and with
// keepalived. It logs the figures and sets no limit for them.
func TestAddressFailoverBesideKeepalived(t *testing.T) {
	needPackages(t, lab.Packages{Names: []string{"keepalived"}, Cache: tier.Software("keepalived")})
	c := startWithTotem(t, quietLAN...)
	c.witness.Stop()
	c.witness = c.Watch(addressThing) // every node runs a web server
	c.configure(c.Node(1), noFencing, addressOnly)
	ours := c.measureAddressFailovers("Quorate", func(n *lab.Node) { c.start(n) }, func() {
		c.awaitOnline(c.members()...)
		c.awaitIdle()
	})

	c.stop(c.members()...)
	c.witness.Stop()
	c.witness = nil // keepalived does not promise that only one node has the address
	startKeepalived := func(n *lab.Node) {
		if err := n.WriteFile("/etc/keepalived/keepalived.conf", 0o644, keepalivedConf); err != nil {
			t.Fatal(err)
		}
		c.run(n, "systemctl", "restart", "keepalived")
	}
	for _, n := range c.members() {
		startKeepalived(n)
	}
	theirs := c.measureAddressFailovers("keepalived", startKeepalived, func() {})
	t.Logf("FIGURE Quorate takes %.2f times as long as keepalived", ours.Seconds()/theirs.Seconds())
}

// measureAddressFailovers powers off the node with the floating address several times, and returns the median outage.
func (c *cluster) measureAddressFailovers(stack string, start func(*lab.Node), awaitReady func()) time.Duration {
	serve := func(n *lab.Node) {
		c.run(n, "sh", "-c", "mount --bind "+lab.WebSource+" "+lab.WebRoot+" && systemctl start "+lab.WebUnit)
	}
	for _, n := range c.members() {
		serve(n)
	}
	var outages []time.Duration
	for range 5 {
		awaitReady()
		client := c.Fetch(floatingIP)
		var active *lab.Node
		lab.Until(c.t, settleTimeout, "one node has served the page for two seconds", func() error {
			page, err := client.Get()
			if good, _, _ := client.Counts(); err != nil || good < 40 {
				return cmp.Or(err, fmt.Errorf("%d responses", good))
			}
			active = c.ByName(page)
			return nil
		})
		active.Kill()
		outages = append(outages, c.awaitTakeover(client, active).Duration())
		client.Stop()
		if err := active.Boot(c.t.Context()); err != nil {
			c.t.Fatal(err)
		}
		serve(active)
		start(active)
	}
	c.t.Logf("%s: %v", stack, outages)
	slices.Sort(outages)
	c.logMeasurement(stack+": median outage of the address", outages[len(outages)/2])
	return outages[len(outages)/2]
}

// This test checks that busy processors cause no false alarm with the settings for a quiet LAN. $E2E_LOAD_TIME sets
// how long the load lasts, such as 1h.
func TestQuietLANSettingsWithstandProcessorLoad(t *testing.T) {
	period, err := time.ParseDuration(cmp.Or(os.Getenv("E2E_LOAD_TIME"), "30s"))
	if err != nil {
		t.Fatal(err)
	}
	c := startWithTotem(t, quietLAN...)
	active := c.startWeb(noFencing)
	c.awaitIdle()
	members := c.run(active, "corosync-cmapctl", "runtime.members.")
	for _, n := range c.members() {
		c.run(n, "systemd-run", fmt.Sprintf("--property=RuntimeMaxSec=%d", int(period.Seconds())),
			"sh", "-c", "sha256sum /dev/zero & sha256sum /dev/zero")
	}
	c.checkStaysOn(active, period)
	t.Log(strings.TrimSpace(c.run(active, "corosync-cmapctl", "-m", "stats", "stats.token_gap.worst.delay")))
	if now := c.run(active, "corosync-cmapctl", "runtime.members."); now != members {
		t.Errorf("the members were\n%s\nand are\n%s", members, now)
	}
}
