// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// mergeAfterRace splits a two-node cluster, lets one node fence the other from storage, and merges the partitions
// again. The argument "loser" is the index of the fenced node, which runs r0. The argument "chosen" is the index
// of the node whose CIB wins the merge. The argument "managed" is the value of is-managed for r0 in that CIB.
func mergeAfterRace(t *testing.T, loser, chosen int, managed bool) (*cluster, *simNode) {
	t.Helper()
	c := diskCluster(t, 2, "ignore")
	n, winner := c.nodes[loser], c.nodes[1-loser]
	c.configure("resources", deviceParameter("pcmk_delay_base", winner.name+":50s"))
	c.prefer(n)
	c.split(map[int]int{1: 1})
	c.runFor(10 * time.Second)
	c.wantFencings(n.name, 1)
	c.nodes[chosen].write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: fmt.Appendf(nil,
			`<resources><primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="%t"/>
</meta_attributes></primitive></resources>`, managed)})
	})
	c.runFor(time.Second)
	c.fenceRuns = nil
	c.heal()
	c.runFor(time.Minute)
	return c, n
}

// This test checks that the loser of a storage fencing race is unfenced after the partitions merge. The loser's own CIB
// does not show the fencing. The loser must be unfenced even if that CIB wins the merge.
func TestFencingRaceLoserIsUnfencedAfterMerge(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 4) {
		loser, chosen := i/2, i%2
		t.Run(fmt.Sprintf("loser %d, CIB %d", loser, chosen), func(t *testing.T) {
			c, n := mergeAfterRace(t, loser, chosen, true)
			c.wantRuns(n, "fence on by itself")
			c.awaitRecovery(time.Second)
		})
	}
}

func TestFencingRaceLoserStaysFencedWhileItRunsAResource(t *testing.T) {
	parallel(t)
	for loser := range variantsBelow(t, 2) {
		c, n := mergeAfterRace(t, loser, loser, false)
		delete(c.nodes[1-loser].lrm.active, "r0") // The administrator stops the service on the winner.
		c.check.stop("r0", c.nodes[1-loser].name)
		c.startRefresh("")
		c.runFor(time.Minute)
		c.wantRuns(n, "")
		n.wantRefusal("r0 is still active on " + n.name)
	}
}
