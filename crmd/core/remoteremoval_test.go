// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

func (c *cluster) deleteAndSettle(xpath string) {
	c.dc().write(0, func(o *simNode) (cib.Version, error) { return o.apply(cib.Request{Op: cib.OpDelete, XPath: xpath}) })
	c.runFor(5 * time.Second)
}

// The simulation's checker reports an error if r1 starts on another node while r1 is still running in the guest.
func TestGuestRemovalAfterRefreshCausesNoDuplicateStart(t *testing.T) {
	parallel(t)
	withControl(t, "the removal precedes the probes", func(t *testing.T, early bool) {
		c := withEditedRemotes(t)
		inner := c.remote("inner")
		c.slow["vm stop"] = 18 * time.Second
		c.cutRemote(inner, time.Hour)
		c.waitFor("stop of the container", time.Minute, func() bool { return c.countLogged("executing - rsc:vm action:stop") > 0 })
		c.cleanUp(crmd.CleanupRequest{Resource: "vm"})
		if c.runFor(time.Millisecond); !early {
			c.runFor(time.Minute)
		}
		c.deleteAndSettle("//nvpair[@id='vm-n']")
		c.runFor(time.Minute)
	})
}

func TestResourcesAreNotLockedToRemovedNode(t *testing.T) {
	parallel(t)
	for _, rsc := range variants(t, []string{"far", "vm"}) {
		withControl(t, "shutdown-lock and removal of "+rsc, func(t *testing.T, locks bool) {
			c := withEditedRemotes(t)
			if locks {
				c.setClusterOption("shutdown-lock", "true")
			}
			c.deleteAndSettle("//primitive[@id='" + rsc + "']")
			took := c.waitFor("start elsewhere", time.Hour, c.allRunning)
			if took > time.Minute {
				c.fatalf("the resource of the removed node was down for %v", took)
			}
		})
	}
}

// The simulation's checker reports an error if r0 starts on a second node while r0 is still running on the remote node.
func TestLostRemoteNodeCanBeRemovedOnlyAfterFencing(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	far := c.remote("far")
	c.fenceOK = func(string) bool { return false }
	c.cutRemote(far, time.Hour)
	c.runFor(time.Minute)
	c.deleteAndSettle("//primitive[@id='far']")
	isRemoved := func() bool {
		c.dc().handleEvent(step.RemoveNode{Token: 7777, Node: "far"})
		c.runFor(time.Minute)
		return c.dc().core.view.NodeState("far") == nil
	}
	if isRemoved() {
		c.fatalf("far was removed although it has not been fenced")
	}
	c.crashRemote(far)
	c.dc().handleEvent(step.ConfirmFenced{Token: 7778, Node: "far"})
	c.runFor(time.Minute)
	if !isRemoved() {
		c.fatalf("far was not removed although it is down")
	}
}

const farEntry = "/cib/configuration/nodes/node[@id='far']"

// The simulation's checker reports an error if r0 starts on a second node while r0 is still running on the remote node.
func TestLostRemoteNodeIsFencedDespiteDeletedConnection(t *testing.T) {
	parallel(t)
	withControl(t, "its entry is deleted", func(t *testing.T, deleted bool) {
		c := withEditedRemotes(t)
		c.fenceOK = func(string) bool { return false }
		c.cutRemote(c.remote("far"), time.Hour)
		c.runFor(time.Minute)
		c.deleteAndSettle("//primitive[@id='far']")
		if deleted {
			c.deleteAndSettle(farEntry)
		}
		c.cleanUp(crmd.CleanupRequest{})
		c.runFor(time.Minute)
		c.fenceOK = func(string) bool { return true }
		c.runFor(20 * time.Minute)
		c.wantFencings("far", 1)
	})
}

func TestDeletedEntryOfConnectedRemoteNodeIsRestored(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.deleteAndSettle(farEntry)
	if c.dc().root.FindElement("configuration/nodes/node[@id='far'][@type='remote']") == nil {
		c.fatalf("nothing in the configuration shows that far may run resources")
	}
}

func TestDeletedRemoteNodeIsDrainedWithoutFencing(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.slow["r0 stop"] = 15 * time.Second
	c.deleteAndSettle("//primitive[@id='far']")
	c.deleteAndSettle(farEntry)
	c.runFor(time.Minute)
	c.wantFencings("far", 0)
	if !c.allRunning() || c.dc().root.FindElement("configuration/nodes/node[@id='far']") != nil {
		c.fatalf("far was not emptied and removed; r0 runs on %q", c.runningOn("r0"))
	}
}
