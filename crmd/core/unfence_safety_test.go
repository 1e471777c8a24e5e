// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// diskCluster returns a running cluster whose only fence device behaves like fence_scsi. The resources have no
// monitors, so a node does not notice when it loses access to its disks.
func diskCluster(t *testing.T, nodes int, policy string) *cluster {
	t.Helper()
	config := strings.Replace(withStorageFencing(fencedConfig()), "fence_sim", "fence_disk", 1)
	config = regexp.MustCompile(`<operations>.*</operations>`).ReplaceAllString(config, "")
	return newCluster(t, 985, nodes, withOption(config, "no-quorum-policy", policy)).bootAndSettle()
}

// prefer moves r0 to a node.
func (c *cluster) prefer(n *simNode) {
	c.modify("constraints", `<rsc_location id="at" rsc="r0" node="`+n.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
}

// unfencings returns how often an agent was started to unfence a node.
func (c *cluster) unfencings(n *simNode) (count int) {
	for _, e := range c.fenceRuns {
		if e.Run.Action == "on" && e.Run.Target == n.name {
			count++
		}
	}
	return count
}

// changeDevice changes a parameter of the fence device in the CIB of this node's partition. After
// such a change, the nodes must be unfenced again.
func (n *simNode) changeDevice() {
	n.write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{
			Op: cib.OpModify, Section: "resources", CanCreate: true, Data: []byte(deviceParameter("verbose", "1")),
		})
	})
}

// restartWithoutStatus restarts the stack of an isolated node. The node's new CIB daemon starts with an empty status
// section.
func (n *simNode) restartWithoutStatus() {
	n.c.killCRM(n.i, time.Hour)
	n.table = attrs.Table{}
	if _, err := n.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")}); err != nil {
		n.c.t.Fatal(err)
	}
	n.c.restartStack(n.i)
}

// wantRefusal searches the node's fencing history for unfencing entries whose reason contains the given text. It
// fails the test unless there is exactly one such entry.
func (n *simNode) wantRefusal(text string) {
	n.c.t.Helper()
	refusals := slices.DeleteFunc(n.core.FenceHistory(n.name), func(e crmd.FenceEvent) bool {
		return e.Action != "on" || !strings.Contains(e.Reason, text)
	})
	if len(refusals) != 1 {
		n.c.fatalf("%d entries of the history say %q, want 1", len(refusals), text)
	}
}

func TestNoSelfUnfencingAfterTwoNodeSplit(t *testing.T) {
	parallel(t)
	for name, provoke := range namedVariants(t, map[string]func(*simNode){
		"device is changed": (*simNode).changeDevice,
		"stack restarts":    (*simNode).restartWithoutStatus,
		"machine reboots": func(n *simNode) {
			n.c.crash(n.i)
			n.c.boot(n.i)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := diskCluster(t, 2, "ignore")
			loser := c.nodes[1]
			// In real SCSI fencing, node2 could not fence node1 after losing its own registration key. The
			// simulation imitates that behavior by delaying node2's attempt to fence node1.
			c.configure("resources", deviceParameter("pcmk_delay_base", "node1:50s"))
			c.configure("resources", deviceParameter("pcmk_action_limit", "-1"))
			// Make the nodes use this configuration at their next boot.
			c.config = string(document.Compact(document.Child(loser.root, "configuration")))
			c.prefer(loser)
			c.split(map[int]int{1: 1})
			c.runFor(5 * time.Second)
			c.wantFencings("node2", 1)
			c.fenceRuns = nil
			provoke(loser)
			c.runFor(40 * time.Second)
			if c.unfencings(loser) > 0 {
				c.fatalf("node2 has unfenced itself")
			}
			loser.wantRefusal("node1 is absent")
		})
	}
}

// This test checks that node1 of a two-node cluster can be unfenced while node2 is absent, provided that node2 was
// fenced, has shut down or was confirmed to be down.
func TestLoneNodeIsUnfencedIfPeerIsConfirmedDown(t *testing.T) {
	parallel(t)
	for name, remove := range namedVariants(t, map[string]func(*cluster){
		"peer is lost": func(c *cluster) { c.crash(1) },
		"peer is lost as the device changes": func(c *cluster) {
			c.crash(1)
			c.runFor(1010 * time.Millisecond)
			c.modify("resources", `<primitive id="fence"><instance_attributes id="fi"><nvpair id="x" name="x" value="1"/></instance_attributes></primitive>`)
		},
		"peer shuts down": func(c *cluster) {
			c.nodes[1].shutDown()
			c.waitFor("shutdown", time.Minute, c.nodes[1].hasLeft)
			c.crash(1)
		},
		"peer is confirmed to be down": func(c *cluster) {
			c.crash(1)
			c.runFor(10 * time.Second)
			c.nodes[0].restartWithoutStatus()
			c.runFor(time.Minute)
			c.nodes[0].handleEvent(step.ConfirmFenced{Token: 7777, Node: "node2"})
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := diskCluster(t, 2, "ignore")
			remove(c)
			c.runFor(10 * time.Second)
			c.awaitRecovery(time.Second)
			c.fenceRuns = nil
			c.nodes[0].changeDevice()
			c.runFor(10 * time.Second)
			c.awaitRecovery(time.Second)
			c.boot(1)
			c.runFor(10 * time.Second)
			c.awaitRecovery(time.Second)
			for _, n := range c.nodes {
				c.wantRuns(n, "fence on by itself")
			}
		})
	}
}

// This test checks that a slow unfencing does not undo a later fencing. A node is isolated while a slow fence
// agent is unfencing it. The agent must not restore the node's disk access after the other nodes have fenced the
// node.
func TestSlowUnfencingDoesNotUndoAFencing(t *testing.T) {
	parallel(t)
	for name, splitFirst := range namedVariants(t, map[string]bool{"the others know of the agent": false, "only the node knows of the order": true}) {
		t.Run(name, func(t *testing.T) {
			c := diskCluster(t, 3, "freeze")
			n := c.dc()
			c.prefer(n)
			c.fenceRuns, c.deadDevice = nil, "fence"
			if splitFirst {
				c.split(map[int]int{n.i: 1})
			}
			n.handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "on"})
			c.runFor(100 * time.Millisecond)
			c.deadDevice = ""
			if !splitFirst {
				c.split(map[int]int{n.i: 1})
			}
			c.runFor(30 * time.Second)
			if c.unfencings(n) > 0 {
				c.setDiskCutOff(n.name, false)
			}
			c.runFor(time.Minute)
			c.wantFencings(n.name, 1)
			if on := c.runningOn("r0"); on == "" || on == n.name {
				c.fatalf("r0 runs on %q", on)
			}
		})
	}
}

func TestNodeIsNotUnfencedDuringFencing(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	n := c.nodes[(c.dc().i+1)%3]
	c.fenceRuns, c.fenceAnswerDelay = nil, 10*time.Second
	c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "off"})
	c.runFor(time.Second)
	c.dc().handleEvent(step.Fence{Token: 7778, Node: n.name, Action: "on"})
	c.runFor(time.Minute)
	c.wantRuns(n, "fence off")
}

// This test checks that a node is not unfenced while it runs an old copy of a resource. Node3 is fenced from
// storage while it runs r0, and r0 is recovered on another node. Node3 then rejoins, and r0 is still running
// there. If r0 is unmanaged, the cluster cannot stop r0, and must not unfence node3.
func TestNodeIsNotUnfencedWhileItRunsAnOldCopyOfAResource(t *testing.T) {
	parallel(t)
	for name, meta := range namedVariants(t, map[string]string{
		"control":   `name="multiple-active" value="stop_start"`,
		"unmanaged": `name="is-managed" value="false"`,
	}) {
		t.Run(name, func(t *testing.T) {
			c := diskCluster(t, 3, "freeze")
			n := c.nodes[2]
			c.prefer(n)
			c.split(map[int]int{2: 1})
			c.runFor(20 * time.Second)
			c.wantFencings(n.name, 1)
			c.modify("resources", `<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" `+meta+`/></meta_attributes></primitive>`)
			c.fenceRuns = nil
			c.heal()
			c.runFor(time.Minute)
			if name == "control" {
				c.wantRuns(n, "fence on by itself")
				return
			}
			c.wantRuns(n, "")
			n.wantRefusal("r0 is still active")
			c.dc().handleEvent(step.Fence{Token: 7779, Node: n.name, Action: "on"})
			c.runFor(10 * time.Second)
			if err := c.dc().replies[7779]; err == nil || !strings.Contains(err.Error(), "r0 is still active") {
				c.fatalf("a client's request to unfence the node returned %v", err)
			}
			c.wantRuns(n, "")
		})
	}
}
