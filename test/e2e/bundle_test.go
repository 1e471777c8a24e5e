// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

//go:embed testdata/containers.sh
var containerHost string

// newContainerCluster returns a three-node cluster with the given container engine and the image localhost/shop.
func newContainerCluster(t *testing.T, engine string) *cluster {
	t.Helper()
	needServers(t)
	c := startedCluster(t, 3)
	c.installRemoteKey()
	c.onAll("set -- " + engine + "\n" + containerHost)
	c.configure(c.Node(1), options{}, fenceDevice)
	c.witness.Stop()
	var addresses []lab.Thing
	for _, last := range []byte{100, 101, 102, 110} {
		addresses = append(addresses, lab.FloatingAddress(netip.AddrFrom4([4]byte{198, 51, 100, last})))
	}
	c.witness = c.Watch(addresses...)
	return c
}

func TestDocumentedBundlesRecoverFromFailures(t *testing.T) {
	t.Parallel()
	for _, engine := range []string{"podman", "docker"} {
		t.Run(engine, func(t *testing.T) {
			c := newContainerCluster(t, engine)
			c.runManualPage("bundles", "podman", engine)
			c.checkNoFailures(c.Node(1))
			c.injectBundleFailures(engine)
		})
	}
}

func (c *cluster) injectBundleFailures(engine string) {
	serve := func() {
		c.awaitLine(c.otherNode(), "curl -sm 2 'http://198.51.100.{100,101,102,110}/'", "^shop-0\nshop-1\nshop-2\nclosed today\n")
		c.awaitIdle()
	}
	containers := func() (ids []string) {
		for _, n := range c.members() {
			ids = append(ids, strings.Fields(c.run(n, engine, "ps", "-q"))...)
		}
		return ids
	}
	const ofHost = -1 // a special value for the container count that means all containers on the host
	first := "shop-" + engine + "-0"
	for _, row := range []struct {
		line, failure string
		recreated     int // the number of containers that must be recreated
	}{
		{"grep shop-0 /srv/shop/shop-0/index.html && crm -w resource refresh", "", 0},
		{"crm_attribute -N shop-0 -n rack -v a && crm configure show shop-0 | grep :remote", "", 0},
		{engine + " exec " + first + " killall httpd", "server:0 2s-interval monitor on shop-0", 0},
		{"crm -w resource cleanup server:0", "", 0},
		{engine + " kill " + first, "-interval monitor on node", 1},
		{"crm -w resource cleanup shop", "", 0},
		{engine + " stop " + first, "stopped outside the cluster", 1},
		{"crm -w resource cleanup shop", "", 0},
		{"crm_resource --restart -r shop -N $(uname -n) && ! crm configure show | grep cli-ban", "", ofHost},
	} {
		before, host, began := containers(), c.ByName(c.witness.Holders(addressThing)[0]), time.Now()
		if row.recreated == ofHost {
			row.recreated = len(strings.Fields(c.run(host, engine, "ps", "-qf", "name=shop")))
		}
		if err := c.runManualCommand(host, "root", row.line); err != nil {
			c.t.Fatal(err)
		}
		c.awaitLine(host, "crm_mon -1", row.failure)
		if serve(); row.failure == "" {
			c.checkNoFailures(host)
		} else {
			c.logMeasurement(row.line+": time until all replicas serve again", time.Since(began))
		}
		if fresh := slices.DeleteFunc(containers(), func(id string) bool { return slices.Contains(before, id) }); len(fresh) != row.recreated {
			c.t.Fatalf("%s: %d containers were recreated, want %d", row.line, len(fresh), row.recreated)
		}
	}
	host := c.ByName(c.witness.Holders(addressThing)[0])
	c.run(host, "crm", "-w", "configure", "location", "beside", "notice", "1000:", host.Name)
	host.Kill()
	serve() // the three replicas now run on two hosts
	if r := c.Fence().Records(); len(r) != 1 || r[0].Node != host.Name {
		c.t.Errorf("got fencing operations %+v, want one for the failed host", r)
	}
}

func TestPodmanBundlePromotesOneReplica(t *testing.T) {
	t.Parallel()
	t.Run("host network", func(t *testing.T) { promotedReplica(t, "host", `ip-range-start="198.51.100.101" host-netmask="24"`) })
	t.Run("control port only", func(t *testing.T) { promotedReplica(t, "bridge", "") })
}

func promotedReplica(t *testing.T, network, addresses string) {
	c := newContainerCluster(t, "podman")
	one := c.Node(1)
	c.configure(one, options{"stonith-enabled": "true"}, fenceDevice, `<bundle id="box">
  <podman image="localhost/shop" replicas="2" promoted-max="1" network="`+network+`"/>
  <network `+addresses+` control-port="3122"/>
  <storage><storage-mapping id="box-data" source-dir-root="/srv/data" target-dir="/data" options="rw"/></storage>
  <primitive id="db" class="ocf" provider="quorate" type="Stateful">
    <operations><op id="db-1" name="monitor" interval="2s" role="Promoted"/><op id="db-2" name="monitor" interval="3s"/></operations>
  </primitive></bundle>`)
	const both = `(?s)Promoted node.*Unpromoted node|Unpromoted node.*Promoted node`
	promoted := func(ask *lab.Node) *lab.Node {
		c.awaitLine(ask, "crm_mon -1", both)
		c.awaitIdle()
		out := c.run(ask, "crm_mon", "-1")
		return c.ByName(regexp.MustCompile(`Promoted (node\d)`).FindStringSubmatch(out)[1])
	}
	promoted(one)
	c.run(one, "crm_resource", "--fail", "-r", "db", "-N", "box-0")
	c.awaitLine(one, "crm_mon -1", "Failed Resource Actions")
	promoted(one)
	c.run(one, "crm", "-w", "resource", "cleanup", "db")
	c.checkNoFailures(one)
	host := promoted(one)
	c.run(host, "sh", "-c", "podman exec -l /bin/sh -c 'crm_node -n >/data/name' && grep box- /srv/data/box-?/name && podman kill -a")
	c.awaitLine(one, "crm_mon -1", "Failed Resource Actions")
	host = promoted(one)
	before := c.run(host, "podman", "ps", "-q")
	c.run(one, "crm_resource", "--cleanup", "-r", "box")
	c.awaitIdle()
	if out := c.run(one, "crm_mon", "-1"); strings.Contains(out, "Failed") || c.run(host, "podman", "ps", "-q") != before {
		t.Errorf("the cleanup left a failure or restarted the container:\n%s", out)
	}
	host.Kill()
	c.awaitLine(c.otherNode(), "crm_mon -1", "OFFLINE")
	if promoted(c.otherNode()) == host || len(c.Fence().Records()) != 1 {
		t.Errorf("want one fencing operation and a promotion on another node; got fencing operations %+v", c.Fence().Records())
	}
}
