// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// The simulation fails any test in this file if a node regains access to its disks too early. That is the case if the
// node runs a resource that is also active on another node.

// isolatedHolder returns a cluster with storage fencing, and a node that has just been isolated from the other
// nodes. The isolated node keeps running r0.
func isolatedHolder(t *testing.T) (*cluster, *simNode) {
	t.Helper()
	c := diskCluster(t, 3, "freeze")
	n := c.nodes[(c.dc().i+1)%3]
	c.prefer(n)
	c.split(map[int]int{n.i: 1})
	return c, n
}

// returnedHolder returns a cluster and one of its nodes. The node was isolated and fenced from storage, and has
// then rejoined. The argument "meta" describes a meta-attribute that prevents the cluster from stopping r0, so r0
// still runs on the node.
func returnedHolder(t *testing.T, meta string) (*cluster, *simNode) {
	t.Helper()
	c, n := isolatedHolder(t)
	c.runFor(20 * time.Second)
	c.modify("resources", `<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" `+meta+`/></meta_attributes></primitive>`)
	c.runFor(time.Second)
	c.fenceRuns = nil
	c.heal()
	c.runFor(20 * time.Second)
	return c, n
}

var waysToBlock = map[string]string{
	"unmanaged":       `name="is-managed" value="false"`,
	"multiple-active": `name="multiple-active" value="block"`,
}

func TestRefreshDoesNotUnfenceANodeThatStillRunsAResource(t *testing.T) {
	parallel(t)
	for name, meta := range namedVariants(t, waysToBlock) {
		t.Run(name, func(t *testing.T) {
			c, n := returnedHolder(t, meta)
			c.startRefresh("")
			c.runFor(time.Minute)
			c.wantRuns(n, "")

			delete(n.lrm.active, "r0") // The administrator stops the service.
			c.startRefresh("")
			c.runFor(time.Minute)
			c.wantRuns(n, "fence on by itself")
		})
	}
}

func TestBlockedUnfencingDoesNotStopOtherResources(t *testing.T) {
	parallel(t)
	for name, meta := range namedVariants(t, waysToBlock) {
		t.Run(name, func(t *testing.T) {
			c, n := returnedHolder(t, meta)
			c.modify("constraints", `<rsc_location id="r1-at" rsc="r1" node="`+n.name+`" score="1000"/>`)
			c.runFor(time.Minute)
			if c.runningOn("r1") == "" || c.runningOn("r2") == "" {
				c.fatalf("r1 runs on %q and r2 on %q", c.runningOn("r1"), c.runningOn("r2"))
			}
			host := c.runningOn("r1")
			c.modify("constraints", `<rsc_location id="r1-off" rsc="r1" node="`+host+`" score="-INFINITY"/>`)
			c.waitFor("r1 on the third node", 5*time.Second, func() bool { return c.runningOn("r1") != "" && c.runningOn("r1") != host })
		})
	}
}

// This test checks that r0 is stopped on a returning node before the node is unfenced. The node is fenced from
// storage while it runs r0, and rejoins before the DC has recorded the fencing in the CIB. The DC's late write
// must not hide the fact that r0 still runs on the node.
func TestServiceStopsBeforeUnfencingEvenIfTheFencingIsRecordedLate(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "freeze")
	d := c.dc()
	n := c.nodes[(d.i+1)%3]
	c.killCRM(n.i, 100*time.Millisecond) // The DC keeps its role, because its controller is older.
	c.runFor(10 * time.Second)
	c.prefer(n)
	c.fenceAnswerDelay = 100 * time.Millisecond
	c.split(map[int]int{n.i: 1})
	c.setClusterOption("batch-limit", "50") // The majority's CIB wins the merge.
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[n.name] > 0 })
	c.fenceAnswerDelay, c.writeTakes[d.name] = 0, 3*time.Second
	c.runFor(200 * time.Millisecond)
	c.fenceRuns = nil
	c.heal()
	c.waitFor("the unfencing", time.Minute, func() bool { return c.unfencings(n) > 0 })
	if n.lrm.active["r0"] {
		c.fatalf("%s is being unfenced while it runs r0", n.name)
	}
	c.awaitRecovery(time.Minute)
}

// This test checks that a node that was fenced from storage can run resources again after the storage fence device
// has been replaced by a power fence device. The node also must not reset itself when its daemons restart later.
func TestFencedNodeIsUsableAfterSwitchToPowerFencing(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	n := c.nodes[(c.dc().i+1)%3]
	c.prefer(n)
	c.crash(n.i)
	c.runFor(20 * time.Second)
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{
			Op: cib.OpReplace, XPath: "//primitive[@id='fence']",
			Data: []byte(`<primitive id="fence" class="stonith" type="fence_sim"/>`),
		})
	})
	c.runFor(5 * time.Second)
	c.boot(n.i)
	c.runFor(time.Minute)
	if c.runningOn("r0") != n.name {
		c.fatalf("r0 runs on %q", c.runningOn("r0"))
	}
	n.restartExecutorInOrder()
	c.killCRM(n.i, 100*time.Millisecond)
	c.runFor(time.Minute)
	if c.resets > 0 {
		c.fatalf("%s has reset itself", n.name)
	}
}
