// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// killMessaging kills the messaging daemon of a node. The supervisor restarts the daemon after the given delay,
// and the controller then rejoins the process group. Until then, the node cannot write to the CIB.
func (c *cluster) killMessaging(i int, back time.Duration) {
	n := c.nodes[i]
	c.tracef("messaging daemon of %s killed", n.name)
	n.inGroup, n.noBus = false, true
	c.part = map[int]int{i: 9}
	n.handleEvent(step.GroupLost{})
	c.ringWaits = true
	if back > time.Second { // The outage exceeds the token timeout.
		c.after(time.Second, func() {
			c.resumeRing()
			c.membership()
		})
	}
	c.after(back, func() {
		c.tracef("messaging daemon of %s is back", n.name)
		held := n.held
		n.noBus, n.held = false, nil
		c.heal()
		for _, write := range held {
			write()
		}
	})
}

func (c *cluster) setAttr(node, name, value string) {
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.attr(cib.AttrUpdate{Node: node, Name: name, Value: value})
	})
	c.runFor(100 * time.Millisecond)
}

func (c *cluster) attrOf(node, name string) string {
	v := c.dc().core.view
	return v.Seen.Attr(v.Peers.ByName(node).UUID(), name)
}

// A node keeps its transient attributes as long as its controller keeps running, whatever happens to the ring.
func TestAttributesSurviveMessagingDaemonRestart(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, 900+uint64(i), unfencedConfig())
		n := c.nodes[i]
		c.setAttr(n.name, "pingd", "1")
		starts := c.check.starts
		c.killMessaging(i, 300*time.Millisecond)
		c.runFor(400 * time.Millisecond)
		c.waitFor("rest", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() && c.allJoined() })
		c.runFor(10 * time.Second)
		if got := c.attrOf(n.name, "pingd"); got != "1" {
			c.fatalf("pingd of %s is %q", n.name, got)
		}
		if c.check.starts != starts {
			c.fatalf("%d starts", c.check.starts-starts)
		}
	}
}

func TestTransientAttributesAreDeletedAfterAReboot(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 910, unfencedConfig())
	i := (c.dc().i + 1) % 3
	n := c.nodes[i]
	c.setAttr(n.name, "pingd", "1")
	c.crash(i)
	c.runFor(1200 * time.Millisecond)
	c.boot(i)
	c.waitFor("return", 10*time.Second, func() bool { return c.isIdle() && c.allJoined() })
	if got := c.attrOf(n.name, "pingd"); got != "" {
		c.fatalf("pingd of %s is %q after a reboot", n.name, got)
	}
	c.setAttr(n.name, "pingd", "1")
	c.crash(i)
	c.runFor(5 * time.Second)
	if got := c.attrOf(n.name, "pingd"); got != "" {
		c.fatalf("pingd of %s is %q long after it was lost", n.name, got)
	}
}

// This test checks that the DC's own transient attributes are deleted when its machine reboots quickly. The node
// that takes over the DC role has to detect the reboot.
func TestTransientAttributesOfDCAreDeletedAfterItReboots(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(10)) {
		c := formedCluster(t, 911+seed, unfencedConfig())
		dc := c.dc()
		c.setAttr(dc.name, "pingd", "1")
		c.crash(dc.i)
		c.runFor(1100*time.Millisecond + time.Duration(seed)*10*time.Millisecond)
		c.boot(dc.i)
		c.waitFor("return", 10*time.Second, func() bool { return c.isIdle() && c.allJoined() })
		if got := c.attrOf(dc.name, "pingd"); got != "" {
			c.fatalf("pingd of %s is %q after a reboot", dc.name, got)
		}
	}
}

// This test checks that a monitor does not stay pending in the CIB if it is canceled before
// its first result. Such a cancellation can happen after a change of DC, because the new DC
// does not wait for the results of monitors that the previous DC started.
func TestInterruptedMonitorDoesNotStayPending(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 920, unfencedConfig())
	on := c.runningOn("r0")
	if c.dc().name == on {
		t.Fatalf("r0 runs on the dc")
	}
	c.crashResource("r0")
	c.waitFor("the next start", 20*time.Second, c.runsOnce("r0"))
	c.slow["r0 monitor"] = 30 * time.Second
	c.runFor(100 * time.Millisecond)
	c.setAttr(on, "standby", "on")
	c.killCRM(c.dc().i, time.Second)
	c.waitFor("move", 45*time.Second, func() bool { return c.runningOn("r0") != on && len(c.check.where("r0")) == 1 })
	delete(c.slow, "r0 monitor")
	c.waitFor("rest", time.Minute, c.isIdle)
	c.runFor(time.Minute)
	c.checkHistoriesMatchCIB()
}

// This test checks that a failed resource is recovered even if the CIB write that records the failure ends with an
// unknown outcome.
func TestResourceRecoversEvenIfWritingItsFailureIsUnconfirmed(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 930, unfencedConfig())
	c.crashResource("r0")
	on := 0
	c.dropWrite = func(n *simNode, req cib.Request) bool {
		if on++; on > 2 || n != c.nodes[n.i] || req.Section != "status" {
			return false
		}
		return true
	}
	c.waitFor("recovery", 30*time.Second, c.runsOnce("r0"))
	c.waitFor("rest", 30*time.Second, c.isIdle)
	c.checkHistoriesMatchCIB()
}

// This test checks that the CIB has exactly one entry for a node after its machine has been replaced by one with
// the same name and a different node ID.
func TestReplacementNodeReusesTheOldNodeEntry(t *testing.T) {
	parallel(t)
	c := newCluster(t, 940, 3, unfencedConfig())
	c.boot(0)
	c.boot(1)
	c.boot(2)
	c.waitFor("start", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	i := (c.dc().i + 1) % 3
	n := c.nodes[i]
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: "nodes", Data: fmt.Appendf(nil,
			`<node id="%d" uname="%s"><instance_attributes id="nodes-x"><nvpair id="nodes-x-rack" name="rack" value="7"/></instance_attributes></node>`, n.id, n.name)})
	})
	c.runFor(100 * time.Millisecond)
	c.crash(i)
	c.waitFor("failover", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	n.id = 17
	c.boot(i)
	c.waitFor("return", 10*time.Second, func() bool { return c.isIdle() && c.allJoined() })
	root := c.dc().root
	entries := 0
	for e := range document.Children(document.Section(root, "nodes"), "node") {
		if document.Get(e, "uname") == n.name {
			entries++
			if document.ID(e) != "17" || document.Child(e, "instance_attributes") == nil {
				c.fatalf("the entry is %s", document.Format(e))
			}
		}
	}
	for e := range document.Children(document.Section(root, "status"), "node_state") {
		if document.Get(e, "uname") == n.name && document.ID(e) != "17" {
			c.fatalf("the state of the former %s is there", n.name)
		}
	}
	if entries != 1 || len(c.dc().core.Peers()) != 3 {
		c.fatalf("%d entries, %d peers", entries, len(c.dc().core.Peers()))
	}
	n.shutDown()
	c.waitFor("shutdown", 10*time.Second, n.hasLeft)
}

// This test checks that a node stops its own resources if its messaging daemon stays down. Fencing is disabled in
// the test, so the other nodes recover the resources without fencing the node. If the node kept the resources
// running, each of them would be active on two nodes.
func TestNodeWithoutMessagingStopsResourcesInTime(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, 950+uint64(i), unfencedConfig())
		c.killMessaging(i, 20*time.Second)
		c.runFor(1500 * time.Millisecond)
		c.waitFor("majority", 10*time.Second, c.allRunning)
		if n := c.nodes[i]; len(n.lrm.active) > 0 {
			c.fatalf("%s still has %v", n.name, n.lrm.active)
		}
		c.runFor(20 * time.Second)
		c.waitFor("whole", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() && c.allJoined() })
		c.checkHistoriesMatchCIB()
	}
}

// This test checks that a cleanup also removes timeout records. The DC writes such a record when an operation
// times out without a result. The node that ran the operation does not know about the record.
func TestCleanupRemovesTimeoutsRecordedByTheDC(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 990, unfencedConfig())
	on := c.runningOn("r0")
	n := c.nodes[on[4]-'1']
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: fmt.Appendf(nil,
			`<status><node_state id="%d"><lrm id="%[1]d"><lrm_resources><lrm_resource id="r0"><lrm_rsc_op id="r0_last_failure_0" operation="monitor" operation_key="r0_monitor_10000" `+
				`crm-debug-origin="cib_action_update" transition-key="1:1:0:x" op-status="2" rc-code="1" call-id="-1" interval="10000"/></lrm_resource></lrm_resources></lrm></node_state></status>`, n.id)})
	})
	c.runFor(time.Second)
	d := c.dc()
	d.handleEvent(step.Cleanup{Token: 7777, Req: crmd.CleanupRequest{Resource: "r0", FailuresOnly: true}})
	c.waitFor("the answer", 10*time.Second, func() bool { _, ok := d.replies[7777]; return ok })
	c.waitFor("rest", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	for o := range document.All(document.Section(d.root, "status"), "lrm_rsc_op") {
		if document.Get(o, "op-status") == "2" {
			c.fatalf("the failure is still there")
		}
	}
}

// This test checks that the DC role moves to a node that can store the CIB when the DC's disk fails. No resource
// may stop as a result.
func TestDiskFailureMovesTheDCRole(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 995, unfencedConfig())
	starts, was := c.check.starts, c.dc()
	c.setAttr(was.name, cib.AttrStorage, "disk full")
	c.waitFor("another dc", 5*time.Second, func() bool { return c.dc() != nil && c.dc() != was && c.isIdle() && c.allJoined() })
	c.runFor(10 * time.Second)
	if !c.isIdle() || c.check.starts != starts {
		c.fatalf("%d starts, idle %v", c.check.starts-starts, c.isIdle())
	}
	for _, n := range c.nodes { // The cluster must also stay calm if no node can store the CIB.
		c.setAttr(n.name, cib.AttrStorage, "disk full")
	}
	c.runFor(10 * time.Second)
	if !c.isIdle() || c.check.starts != starts {
		c.fatalf("%d starts, idle %v", c.check.starts-starts, c.isIdle())
	}
}

// configure merges elements into a section of the configuration.
func (c *cluster) configure(section, xml string) {
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: []byte(xml)})
	})
	c.runFor(100 * time.Millisecond)
	c.waitFor("rest", 10*time.Second, c.isIdle)
}

func TestMessagingOutageDoesNotStopUnmanagedResources(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, 960+uint64(i), unfencedConfig())
		c.configure("resources", unmanagedR0)
		n := c.nodes[c.runningOn("r0")[4]-'1']
		c.killMessaging(n.i, 20*time.Second)
		c.runFor(10 * time.Second)
		if !n.lrm.active["r0"] {
			c.fatalf("r0 was stopped")
		}
		c.runFor(20 * time.Second)
		c.waitFor("whole", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() && c.allJoined() })
	}
}
