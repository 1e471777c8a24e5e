// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// wantStandby checks that a node has the permanent attribute standby=on once the cluster is idle.
func (c *cluster) wantStandby(node int) {
	c.t.Helper()
	c.awaitIdle(1)
	out, err := c.try(1, "crm_attribute --name standby --query --node "+name(node))
	if err != nil || !strings.Contains(out, "value=on") {
		c.t.Errorf("the acknowledged standby is lost: %s\nthe service runs on %v\n%s",
			out, c.activeNodes(), c.run(1, "cibadmin --query --scope nodes"))
	}
}

// clusterWithFencedNode4 returns a cluster of four nodes in which node4 has lost power and has been fenced.
func clusterWithFencedNode4(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.Dir))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.start(4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.powerOff(4)
	lab.Until(t, limit, "node4 is fenced", c.fileContains("fencing.log", "node4"))
	c.awaitIdle(1)
	return c
}

// addNode4AsRemoteNode connects node4 as a remote node, and waits until it runs the service.
func (c *cluster) addNode4AsRemoteNode() {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.startRemotedOnNode4()
	c.loadConfig(1, remoteNode4+service+"\nlocation far svc rule 200: #uname eq node4")
	lab.Until(c.t, limit/2, "the service runs on the remote node", c.runsOn(4))
	c.awaitIdle(1)
	c.write("fencing.log", 0o644, "")
}

// awaitServiceOnMember waits until a cluster node runs the service, even if the service is still running on node4 too.
func (c *cluster) awaitServiceOnMember() {
	c.t.Helper()
	lab.Until(c.t, limit, "the service starts on a cluster node", func() error {
		if holders := c.activeNodes(); len(holders) == 0 || holders[0] == "node4" {
			return errors.New("no cluster node runs the service")
		}
		return nil
	})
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

const listedNode4 = "node {\nname: node4\nnodeid: 4\nring0_addr: 127.0.0.14\n}\n"

// clusterWithStoppedNode4 returns four nodes with fencing, of which node4 has shut down cleanly.
func clusterWithStoppedNode4(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.Dir))
	}
	c.start(1, 2, 3, 4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.stop(4)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
	return c
}

// waitingSwitch is a fence agent that reports success only after the test has powered the target off.
const waitingSwitch = `#!/bin/sh
cd @DIR@
input=$(cat)
case $input in
*action=off* | *action=reboot*)
	target=$(echo "$input" | sed -n 's/^nodename=//p')
	echo "$target" >>fencing.log
	touch "cut-$target"
	while [ -e "cut-$target" ]; do sleep 0.1; done ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// A membershipWalk applies random procedures and faults to a cluster of three to five nodes.
type membershipWalk struct {
	*cluster
	rng    *rand.Rand
	conf   string // corosync.conf with all five nodes
	listed []int
	acked  []string
	writes int
}

func (w *membershipWalk) writeNodeList() {
	conf := w.conf
	for n := 1; n <= 5; n++ {
		if !slices.Contains(w.listed, n) {
			conf = regexp.MustCompile(`node \{\nname: `+name(n)+`\n[^}]*\}\n`).ReplaceAllString(conf, "")
		}
	}
	for _, n := range w.listed {
		w.write(name(n)+ringConf, 0o644, conf)
	}
}

// servePower acts as the power switch until done is closed: it powers off each node that the
// fence agent asks to fence. It also checks that the service never runs twice.
func (w *membershipWalk) servePower(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-time.After(30 * time.Millisecond):
		}
		for n := 1; n <= 5; n++ {
			if _, err := os.Stat(w.path("cut-" + name(n))); err == nil {
				w.powerOff(n)
				_ = os.Remove(w.path("cut-" + name(n)))
			}
		}
		if active := w.activeNodes(); len(active) > 1 {
			w.t.Errorf("the service runs on %v", active)
			return
		}
	}
}

// commit makes a configuration change on a node that has quorum.
func (w *membershipWalk) commit(node int) {
	w.writes++
	key := fmt.Sprintf("key%d-", w.writes)
	if _, err := w.try(node, "crm_attribute --type rsc_defaults --update 1 --name "+key); err == nil {
		w.acked = append(w.acked, key)
	} else {
		w.t.Log(err)
	}
}

// step performs one random administrative procedure or injects one random fault. It returns
// the nodes that the cluster is allowed to fence as a result.
func (w *membershipWalk) step() (suspects []int) {
	order := slices.Clone(w.listed)
	w.rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	first, last, majority := order[0], order[len(order)-1], len(order)/2+1
	kind := w.rng.IntN(8)
	w.t.Logf("%s: step %d, nodes %v", time.Now().Format("15:04:05.000"), kind, order)
	switch {
	case kind <= 2 && (len(order) == 3 || len(order) == 4 && kind == 0):
		added := 1
		for slices.Contains(w.listed, added) {
			added++
		}
		w.listed = append(w.listed, added)
		w.writeNodeList()
		w.run(first, "corosync-cfgtool -R")
		if w.rng.IntN(2) == 0 {
			w.signalProcesses(last, "cibd", syscall.SIGKILL)
		}
		w.start(added)
		w.commit(first)
	case kind <= 2:
		w.stop(last)
		w.listed = order[:len(order)-1]
		w.writeNodeList()
		w.run(first, "corosync-cfgtool -R")
		w.run(first, "crm_node --force --remove "+name(last))
		w.commit(first)
		if w.rng.IntN(2) == 0 {
			w.powerOff(w.listed...)
			w.start(w.listed...)
		}
	case kind == 3: // Cold-start the cluster, beginning with a node whose CIB is outdated.
		w.stop(first)
		w.commit(last)
		w.powerOff(order...)
		for _, n := range order {
			w.start(n)
			w.pause(time.Duration(w.rng.IntN(1500)) * time.Millisecond)
		}
	case kind == 4: // Every cibd crashes.
		w.commit(first)
		for _, n := range order {
			w.signalProcesses(n, "cibd", syscall.SIGKILL)
			w.pause(time.Duration(w.rng.IntN(200)) * time.Millisecond)
		}
	case kind == 5: // A node restarts while the cibd of another node crashes.
		w.stop(first)
		w.commit(last)
		w.start(first)
		w.pause(time.Duration(w.rng.IntN(600)) * time.Millisecond)
		w.signalProcesses(last, "cibd", syscall.SIGKILL)
	case kind == 6: // Shut all nodes down cleanly, and start them again.
		w.commit(last)
		w.stop(order...)
		w.start(order...)
	default: // Isolate a minority of the nodes, and crash cibd on a node of the majority.
		suspects = order[majority:]
		addresses := func(nodes []int) string {
			var list []string
			for _, n := range nodes {
				list = append(list, fmt.Sprint("127.0.0.1", n))
			}
			return "{ " + strings.Join(list, ", ") + " }"
		}
		w.dropPackets(fmt.Sprintf("ip saddr %s ip daddr %s drop; ip saddr %[2]s ip daddr %[1]s", addresses(order[:majority]), addresses(suspects)))
		w.pause(time.Duration(w.rng.IntN(5000)) * time.Millisecond)
		w.signalProcesses(first, "cibd", syscall.SIGKILL)
		w.commit(order[1])
		w.awaitOnline(order[:majority]...)
		w.awaitIdle(order[1])
		w.heal()
		w.powerOff(suspects...)
		w.start(suspects...)
	}
	return suspects
}

// This test adds, removes, restarts and isolates nodes in a random order. It checks that the service never runs twice,
// that no node is fenced without a cause, and that no acknowledged write is lost.
func TestRandomMembershipChangesStaySafe(t *testing.T) {
	c := newCluster(t, 5)
	w := &membershipWalk{cluster: c, rng: rand.New(rand.NewPCG(0, 70)), conf: c.read("node1" + ringConf), listed: []int{1, 2, 3}}
	for n := 1; n <= 5; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(waitingSwitch, "@DIR@", c.Dir))
	}
	w.writeNodeList()
	done := make(chan struct{})
	defer close(done)
	go w.servePower(done)
	c.start(w.listed...)
	c.awaitOnline(w.listed...)
	c.loadConfig(1, strings.Replace(fenceDevice, "node4", "node4 node5", 1)+service)
	c.awaitService(w.listed...)
	for range 12 {
		before := len(c.read("fencing.log"))
		suspects := w.step()
		c.awaitOnline(w.listed...)
		c.awaitService(w.listed...)
		c.awaitIdle(w.listed[0])
		for target := range strings.FieldsSeq(c.read("fencing.log")[before:]) {
			if !slices.ContainsFunc(suspects, func(n int) bool { return name(n) == target }) {
				t.Fatalf("%s was fenced without a cause", target)
			}
		}
		config := c.run(w.listed[0], "cibadmin --query --scope configuration")
		for _, key := range w.acked {
			if !strings.Contains(config, key) {
				t.Fatalf("the acknowledged write %s is lost", key)
			}
		}
	}
}

// Node3 is lost and cannot be fenced. An administrator replaces it with node4, which reuses its node ID. Neither the
// fencing of node4 nor its join proves that node3 is down.
func TestLostNodeStaysUncleanWhenAnotherMachineJoins(t *testing.T) {
	c := clusterWithService(t)
	defer c.logNodes()
	c.loadConfig(1, "property no-quorum-policy=freeze")
	c.breakOutletOfNode3()
	c.isolateNode3()
	c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
	c.run(1, "crm corosync del-node node3")
	c.run(1, "crm corosync add-node 127.0.0.14 node4")
	c.editNodeList(nil, 2)
	c.run(1, "corosync-cfgtool -R")
	c.run(1, "stonith_admin --reboot node4")
	c.checkAtMostOneInstance(8 * time.Second)
	c.installNode4()
	c.start(4)
	c.checkAtMostOneInstance(12 * time.Second)
	c.powerOff(3)
	c.run(1, "stonith_admin --confirm node3")
	c.awaitService(1, 2, 4)
}

func TestNodesKeepAttributesAfterSwappingIDs(t *testing.T) {
	c := clusterWithService(t)
	defer c.logNodes()
	for n := 2; n <= 3; n++ {
		c.run(1, "crm_attribute --name outlet --node "+name(n)+" --update of-"+name(n))
	}
	c.stop(3, 2)
	c.editNodeList([]string{"nodeid: 2", "nodeid: 3", "nodeid: 3", "nodeid: 2"}, 1, 2, 3)
	c.run(1, "corosync-cfgtool -R")
	for n := 2; n <= 3; n++ {
		c.start(n)
		c.pause(5 * time.Second)
	}
	c.awaitOnline(1, 2, 3)
	for n := 2; n <= 3; n++ {
		if got, _ := c.try(1, "crm_attribute --name outlet --query --node "+name(n)); !strings.Contains(got, "of-"+name(n)) {
			t.Errorf("%s has %q", name(n), got)
		}
	}
	if c.fencings() > 0 {
		t.Error("a node was fenced while it started")
	}
}

// While the DC's controller is paused, an administrator removes node4 under another spelling of its name, and defines it
// again with standby=on. The DC processes the removal late, and must not delete the new entry.
func TestLateRemovalDoesNotDeleteRecreatedNode(t *testing.T) {
	c := clusterWithStoppedNode4(t)
	c.loadConfig(1, service+"\nlocation home svc 100: node4")
	c.awaitService(1, 2, 3)
	c.awaitIdle(1)
	dc := c.currentDC()
	admin := dc%3 + 1
	c.signalProcesses(dc, "crmd", syscall.SIGSTOP)
	c.run(admin, "crm_node --force --remove NODE4")
	if nodes := c.run(admin, "cibadmin --query --scope nodes"); strings.Contains(nodes, "node4") {
		t.Errorf("the removal succeeded, but the entry remains:\n%s", nodes)
	}
	c.run(admin, "crm configure node node4 attributes standby=on")
	c.signalProcesses(dc, "crmd", syscall.SIGCONT)
	c.awaitIdle(dc)
	c.start(4)
	c.awaitOutput(admin, "crmadmin --status node4", "S_NOT_DC")
	c.wantStandby(4)
}

// The cluster node node4 is fenced and removed, so that only the controllers remember it. A remote node then gets the
// same name. The earlier fencing must not count when that remote node is lost.
func TestRemoteNodeIsFencedDespiteReusedName(t *testing.T) {
	c := clusterWithFencedNode4(t)
	defer c.logNodes()
	c.editNodeList([]string{listedNode4, ""}, 3, 2, 1)
	c.run(1, "corosync-cfgtool -R")
	c.awaitIdle(1)
	c.run(1, "crm configure delete node4")
	c.run(1, "cibadmin --delete --xpath //node_state[@id='4']")
	c.addNode4AsRemoteNode()
	c.dropPackets("ip daddr 127.0.0.14")
	c.awaitServiceOnMember()
	if c.fencings() == 0 {
		t.Errorf("the remote node was not fenced, and the service runs on %v", c.activeNodes())
	}
}

// This test sets a transient attribute for a remote node whose ID differs from its name, before the node has connected.
// If the cluster then ignored the node's resource history, the service would start on a second node.
func TestSettingAttributeBeforeRemoteNodeConnectsDoesNotDuplicateService(t *testing.T) {
	c := clusterWithService(t)
	defer c.logNodes()
	c.loadConfig(1, "node 104: node4:remote")
	c.run(1, "attrd_updater -N node4 -n connected -U 1")
	c.moveServiceToRemoteNode()
	c.pause(3 * time.Second)
	c.run(1, "crm configure delete far")
	c.checkAtMostOneInstance(10 * time.Second)
}

// This test checks that a reboot discards the attributes that are not in the CIB: a private one, and one that is still
// waiting for the end of its dampening delay.
func TestRebootClearsPrivateAndDampenedAttributes(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.run(3, "attrd_updater -n position -U 7 --private")
	c.awaitOutput(1, "attrd_updater -Q -N node3 -n position", `value="7"`)
	c.run(3, "attrd_updater -n broken -B 7 -d 15s")
	began := time.Now()
	c.stop(3)
	c.powerOff(3)
	c.pause(5 * time.Second)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.pause(max(2*time.Second, 17*time.Second-time.Since(began)))
	for _, attribute := range []string{"position", "broken"} {
		if out, _ := c.try(1, "attrd_updater -Q -N node3 -n "+attribute); strings.Contains(out, `value="7"`) {
			t.Errorf("the attribute survived the reboot of its node: %s", out)
		}
	}
}
