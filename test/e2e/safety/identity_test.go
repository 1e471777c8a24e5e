// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const ringConf = "/etc/corosync/corosync.conf"

// eachCase runs a subtest for each entry in cases. Each subtest gets a new cluster from
// clusterWithService.
func eachCase[T any](t *testing.T, cases map[string]T, test func(c *cluster, value T)) {
	t.Helper()
	t.Parallel()
	for title, value := range cases {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.loadConfig(1, "property no-quorum-policy=freeze")
			c.write("actions.log", 0o644, "")
			defer c.logNodes()
			test(c, value)
		})
	}
}

// logNodes logs the cluster status and the CIB's node entries if the test has failed.
func (c *cluster) logNodes() {
	if !c.t.Failed() {
		return
	}
	status, _ := c.try(1, "crm_mon -1")
	entries, _ := c.try(1, "cibadmin --query --scope nodes")
	states, _ := c.try(1, "cibadmin --query --xpath //node_state --no-children")
	c.t.Logf("fenced: %q, service on %v\n%s%s%s", c.read("fencing.log"), c.activeNodes(), status, entries, states)
}

// editNodeList writes an edited copy of node1's corosync.conf to the given nodes. The edits are pairs of old and new
// strings.
func (c *cluster) editNodeList(pairs []string, nodes ...int) {
	text := strings.NewReplacer(pairs...).Replace(c.read("node1" + ringConf))
	for _, n := range nodes {
		c.write(name(n)+ringConf, 0o644, text)
	}
}

// installNode4 sets up a new machine, node4, with copies of node1's corosync.conf, cluster key and fence agent.
func (c *cluster) installNode4() {
	c.write("node4/etc/hostname", 0o644, "node4\n")
	c.write("node4"+ringConf, 0o644, c.read("node1"+ringConf))
	c.write("node4/etc/corosync/authkey", 0o400, c.read("node1/etc/corosync/authkey"))
	c.write("node4/usr/sbin/fence_recorded", 0o755, c.read("node1/usr/sbin/fence_recorded"))
}

// breakOutletOfNode3 makes the fencing of node3 fail while the file "broken" exists.
func (c *cluster) breakOutletOfNode3() {
	c.write("broken", 0o644, "")
	agent := strings.Replace(c.read("node1/usr/sbin/fence_recorded"), "case $input in",
		"case $input in *nodename=node3*) [ -e "+c.path("broken")+" ] && exit 1 ;; esac\ncase $input in", 1)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, agent)
	}
}

func (c *cluster) wantOnlyFenced(target string) {
	c.t.Helper()
	lab.Until(c.t, limit/2, "a node is fenced", c.fileContains("fencing.log", "node"))
	c.pause(15 * time.Second)
	if got := c.read("fencing.log"); got != target+"\n" {
		c.t.Errorf("fenced %q, want only %s", got, target)
	}
}

// replacementOrders lists two command sequences that replace node3 with node4. If node4 is added first, it gets a new
// node ID. If node3 is deleted first, node4 reuses node3's ID.
var replacementOrders = map[string][]string{
	"new ID":    {"add-node 127.0.0.14 node4", "del-node node3"},
	"reused ID": {"del-node node3", "add-node 127.0.0.14 node4"},
}

// replaceUnfencedNode3 makes the fencing of node3 fail and disconnects that node, so that it stays unclean. It then
// edits the node list with the given "crm corosync" commands.
func (c *cluster) replaceUnfencedNode3(commands []string) {
	c.breakOutletOfNode3()
	c.isolateNode3()
	c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
	for _, command := range commands {
		c.run(1, "crm corosync "+command)
	}
	c.editNodeList(nil, 2)
	c.run(1, "corosync-cfgtool -R")
}

func TestLostNodeStaysUncleanWhenAnotherMachineJoins(t *testing.T) {
	eachCase(t, replacementOrders, func(c *cluster, commands []string) {
		c.replaceUnfencedNode3(commands)
		c.installNode4()
		c.start(4)
		c.checkAtMostOneInstance(20 * time.Second)
		c.powerOff(3)
		c.run(1, "stonith_admin --confirm node3")
		c.awaitService(1, 2, 4)
	})
}

func TestFencingOfNewMachineDoesNotCountForLostNode(t *testing.T) {
	eachCase(t, replacementOrders, func(c *cluster, commands []string) {
		c.replaceUnfencedNode3(commands)
		c.run(1, "stonith_admin --reboot node4")
		c.checkAtMostOneInstance(15 * time.Second)
	})
}

func TestServiceStartsOnceAfterLostNodeGetsNewID(t *testing.T) {
	eachCase(t, map[string]string{"same ID": "3", "new ID": "7"}, func(c *cluster, id string) {
		c.breakOutletOfNode3()
		c.powerOff(3)
		c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
		c.editNodeList([]string{"nodeid: 3", "nodeid: " + id}, 1, 2)
		c.run(1, "corosync-cfgtool -R")
		c.check(os.Remove(c.path("broken")))
		c.run(1, "stonith_admin --reboot node3")
		c.pause(15 * time.Second)
		c.run(1, "stonith_admin --confirm node3")
		c.run(1, "crm_attribute --name cluster-delay --update 5min")
		c.pause(5 * time.Second)
		actions := c.read("actions.log")
		if starts, stops := strings.Count(actions, "start"), strings.Count(actions, "stop"); starts != 1 || stops != 0 {
			c.t.Errorf("the service was started %d times and stopped %d times, want one start", starts, stops)
		}
		if strings.Contains(c.run(1, "crm_mon -1"), "UNCLEAN") {
			c.t.Error("the fenced node is still unclean")
		}
	})
}

func TestRemoteNodeBecomesClusterNode(t *testing.T) {
	eachCase(t, map[string]bool{"entry removed": true, "entry kept": false}, func(c *cluster, remove bool) {
		key := string(lab.NewKey())
		for n := 1; n <= 4; n++ {
			c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		}
		c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
		c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14")
		c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
		c.run(1, "crm resource stop node4")
		c.awaitIdle(1)
		c.run(1, "crm configure delete node4")
		c.awaitIdle(1)
		c.powerOff(4)
		if remove {
			c.run(1, "crm_node --force -R node4")
		}
		c.run(1, "crm corosync add-node 127.0.0.14 node4")
		c.editNodeList(nil, 2, 3)
		c.run(1, "corosync-cfgtool -R")
		c.installNode4()
		c.start(4)
		c.awaitOnline(1, 2, 3, 4)
		c.loadConfig(1, "location new-home svc rule 200: #uname eq node4\nproperty shutdown-escalation=20s")
		c.awaitService(4)
		c.awaitIdle(1)
		begin := time.Now()
		c.stop(4)
		took := time.Since(begin)
		c.pause(8 * time.Second)
		if c.fencings() > 0 || took > 15*time.Second {
			c.t.Errorf("the shutdown took %v and caused %d fencings", took, c.fencings())
		}
	})
}

func TestNodesKeepAttributesAfterSwappingIDs(t *testing.T) {
	swap := []string{"nodeid: 2", "nodeid: 3", "nodeid: 3", "nodeid: 2"}
	eachCase(t, map[string][]int{"cold start": {3, 2, 1}, "one node stays up": {3, 2}}, func(c *cluster, stopped []int) {
		c.loadConfig(1, "property no-quorum-policy=stop")
		for n := 2; n <= 3; n++ {
			c.run(1, "crm_attribute --name outlet --node "+name(n)+" --update of-"+name(n))
		}
		c.stop(stopped...)
		c.editNodeList(swap, 1, 2, 3)
		if slices.Contains(stopped, 1) {
			c.start(1)
		} else {
			c.run(1, "corosync-cfgtool -R")
		}
		for n := 2; n <= 3; n++ {
			c.start(n)
			c.pause(5 * time.Second)
		}
		c.awaitOnline(1, 2, 3)
		for n := 2; n <= 3; n++ {
			if got, _ := c.try(1, "crm_attribute --name outlet --query --node "+name(n)); !strings.Contains(got, "of-"+name(n)) {
				c.t.Errorf("%s has %q", name(n), got)
			}
		}
		if c.fencings() > 0 {
			c.t.Error("a node was fenced while it started")
		}
	})
}

func TestReplacementNodeIsFencedUnderNewName(t *testing.T) {
	eachCase(t, map[string]bool{"reload": true, "no reload": false}, func(c *cluster, reload bool) {
		c.stop(3)
		c.editNodeList([]string{"name: node3", "name: node4"}, 1, 2)
		if reload {
			c.run(1, "corosync-cfgtool -R")
		}
		c.installNode4() // Node4 takes over the ID and the address of node3.
		c.start(4)
		c.loadConfig(1, "location new-home svc 100: node4")
		c.awaitService(4)
		c.awaitIdle(1)
		c.isolateNode3()
		c.wantOnlyFenced("node4")
	})
}

func TestNodeOfTypePingDoesNotHideOtherNodesFromStatus(t *testing.T) {
	eachCase(t, map[string]string{"none": "", "ping": `<node id="9" uname="router" type="ping"/>`}, func(c *cluster, entry string) {
		c.restoreBackup([]string{`<node id="3"`, entry + `<node id="3"`})
		c.pause(3 * time.Second)
		if !strings.Contains(c.run(1, "crm_mon -1"), "Started node3") {
			c.t.Error("the status does not show the service on node3")
		}
	})
}
