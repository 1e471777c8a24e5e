// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/step"
)

// describeFence delivers the metadata of a simulated fence agent to the controller. The agent fence_disk behaves
// like fence_scsi. The agent fence_port behaves like a network switch: any node can reopen the target's port.
func (n *simNode) describeFence(e step.DescribeFence) {
	info := fence.Info{Actions: []string{"on", "off"}, OnTarget: e.Agent == "fence_disk" || e.Agent == "fence_scsi"}
	info.OnAutomatic = info.OnTarget || e.Agent == "fence_port"
	if e.Agent == "fence_status" {
		info.Actions = append(info.Actions, "status")
	}
	n.deliverLater("describe "+e.Agent, n.c.slow[e.Agent+" metadata"], step.FenceDescribed{Agent: e.Agent, Info: info})
}

// fabricConfig returns a configuration with two fence devices: "fence" cuts a node off from its disks, and "port"
// cuts it off from the network. Only "fence" declares provides=unfencing.
func fabricConfig(level string) string {
	return strings.NewReplacer("fence_sim", "fence_disk",
		"</resources>", `<primitive id="port" class="stonith" type="fence_port"/></resources>`,
		"<constraints/>", `<constraints/><fencing-topology><fencing-level id="l" target-pattern="node.*" index="1" devices="`+level+`"/></fencing-topology>`,
	).Replace(withStorageFencing(fencedConfig()))
}

// isDevice reports whether a resource is a fence device. Unlike other resources, a fence device may start on a new node
// even if its previous node has not been fenced yet.
func isDevice(rsc string) bool { return rsc == "fence" || rsc == "port" }

func deviceParameter(name, value string) string {
	return `<resources><primitive id="fence"><instance_attributes id="fi"><nvpair id="` + name + `" name="` + name + `" value="` + value + `"/></instance_attributes></primitive></resources>`
}

func (c *cluster) bootAndSettle() *cluster {
	c.t.Helper()
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("start", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
	return c
}

// wantRuns checks which fence devices were run against a node, with which actions, and in which order.
func (c *cluster) wantRuns(n *simNode, want string) {
	c.t.Helper()
	var got []string
	for _, e := range c.fenceRuns {
		if e.Run.Target != n.name {
			continue
		}
		line := e.Device.ID + e.Device.Params["devices"] + " " + e.Run.Action
		if e.Run.To == n.id {
			line += " by itself"
		}
		got = append(got, line)
	}
	if strings.Join(got, ", ") != want {
		c.fatalf("%s: %q, want %q", n.name, got, want)
	}
}

func TestAutomaticUnfencingCoversEveryNode(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2600, 3, fabricConfig("fence"))
	c.slow["fence_port metadata"] = 5 * time.Second
	for _, n := range c.bootAndSettle().nodes {
		c.wantRuns(n, "fence on by itself, port on")
	}
	if n := c.countLogged("port: fence_port has to unfence each node"); n != 1 {
		c.fatalf("%d warnings", n)
	}
}

func TestNodeStaysFencedFromStorageUntilItRejoins(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2601, 3, fabricConfig("fence,port")).bootAndSettle()
	n := c.nodes[(c.dc().i+1)%3]
	c.fenceRuns = nil
	c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "reboot", Tag: "drbd"})
	c.runFor(20 * time.Second)
	c.wantRuns(n, "fence off, port off")
	if e := c.dc().core.FenceHistory(n.name)[0]; e.Client != "stonith_admin.drbd" {
		c.fatalf("%+v", e)
	}
	n.startCRM()
	c.runFor(20 * time.Second)
	c.wantRuns(n, "fence off, port off, fence on by itself, port on")
}

func TestNodesAreUnfencedAgainAfterParameterChange(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2602, 3, fabricConfig("fence")).bootAndSettle()
	c.fenceRuns = nil
	// Delay the CIB change on one node that is not the DC.
	c.nodes[(c.dc().i+1)%3].last["cib"] = c.now + 3*time.Second
	c.configure("resources", deviceParameter("devices", "/new"))
	c.runFor(20 * time.Minute)
	for _, n := range c.nodes {
		c.wantRuns(n, "fence/new on by itself, port on")
	}
}

func TestPartlyFencedNodeIsUnfencedAgain(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2603, 3, fabricConfig("fence,port")).bootAndSettle()
	n := c.nodes[(c.dc().i+1)%3]
	c.fenceRuns, c.deadDevice = nil, "port"
	c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "off", Timeout: 5 * time.Second})
	c.runFor(8 * time.Second)
	c.deadDevice = ""
	c.runFor(time.Minute)
	c.wantRuns(n, "fence off, port off, port off, fence on by itself, port on")
}

// This test checks that a new DC unfences a node even if the storage fencing of that node was requested by the previous
// DC. With the chosen random seeds, the previous DC loses the DC role before the fence device acts.
func TestNewDCUnfencesANodeThatThePreviousDCFenced(t *testing.T) {
	parallel(t)
	for _, seed := range variants(t, []uint64{1047, 1054}) {
		c := newCluster(t, seed, 3+int(seed%3), fabricConfig("fence,port"))
		c.runRandomFaults(c.injectFault)
	}
}

// This test checks that the cluster probes a resource after the start of the resource was interrupted. With the
// chosen random seed, the executor dies during a start. The node's daemons are then restarted before any
// controller has learned of that start, so only a probe can show whether the resource is running.
func TestResourceIsProbedAfterInterruptedStart(t *testing.T) {
	parallel(t)
	newCluster(t, 1550, 5, fabricConfig("fence,port")).runRandomFabricFaults()
}

// This test injects random faults into clusters that use storage fencing. With some seeds, a
// member is cut off from its disks, but the result of that fencing never reaches a DC. The
// cluster notices the missing access only when it periodically queries the fence device, and
// an administrator then has to unfence the node.
func TestRandomFaultsAreSafeWithFabricFencing(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds/6, func(t *testing.T, seed uint64) {
		newCluster(t, seed, 3+int(seed%3), fabricConfig("fence,port")).runRandomFabricFaults()
	})
}

func (c *cluster) runRandomFabricFaults() {
	c.after(100*time.Second, func() {
		for _, n := range c.nodes {
			if c.isIdle() && c.allJoined() && !c.allRunning() {
				n.handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "on"})
			}
		}
	})
	c.runRandomFaults(c.injectFault)
}

// This test checks that a fencing delay decides which node survives when a two-node cluster splits and each node
// tries to fence the other. The delay comes from pcmk_delay_base or from priority-fencing-delay.
func TestFencingDelayDeterminesSurvivorOfTwoNodeSplit(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(8)) {
		c := newCluster(t, 2610+seed, 2, withOption(fencedConfig(), "no-quorum-policy", "ignore")).bootAndSettle()
		winner := c.nodes[seed%2].name
		if seed < 4 {
			c.configure("resources", deviceParameter("pcmk_delay_base", winner+":5s"))
		} else {
			c.configure("crm_config",
				`<crm_config><cluster_property_set id="o"><nvpair id="p" name="priority-fencing-delay" value="5s"/></cluster_property_set></crm_config>`)
			c.configure("resources",
				`<resources><primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="priority" value="9"/></meta_attributes></primitive></resources>`)
			c.configure("constraints", `<constraints><rsc_location id="home" rsc="r0" score="100" node="`+winner+`"/></constraints>`)
		}
		c.split(map[int]int{0: 1})
		if c.runFor(20 * time.Second); c.fenced[winner] > 0 || len(c.fenced) != 1 || !c.allRunning() {
			c.fatalf("%s was to survive; fenced: %v", winner, c.fenced)
		}
	}
}

func TestRequestedDelayIsAddedToDelayOfFenceDevice(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2620, fencedConfig())
	c.fenceOK = func(string) bool { return false }
	c.configure("resources", deviceParameter("pcmk_delay_base", "2s"))
	c.configure("resources", deviceParameter("pcmk_delay_max", "4s"))
	for _, row := range []struct {
		asked time.Duration
		want  string
	}{{0, "[2s 3s 4s]"}, {5 * time.Second, "[7s 8s 9s]"}, {-1, "[0s]"}} {
		seen := map[time.Duration]bool{}
		for range 20 {
			c.fenceRuns = nil
			c.dc().handleEvent(step.Fence{Token: 7777, Node: "node2", Action: "off", Delay: row.asked})
			took := c.waitFor("the device", time.Minute, func() bool { return len(c.fenceRuns) > 0 })
			seen[took.Truncate(time.Second)] = true
			c.runFor(20 * time.Second)
		}
		if got := fmt.Sprint(slices.Sorted(maps.Keys(seen))); got != row.want {
			c.fatalf("with a delay of %v: %s, want %s", row.asked, got, row.want)
		}
	}
}
