// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"flag"
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/protocol"
)

func (w *simCluster) check(seed uint64, partitions bool) {
	first := w.nodes[0].core
	for _, n := range w.nodes {
		if n.core.Mode() != ModeReady {
			w.t.Fatalf("seed %d: node %d is %s", seed, n.id, n.core.Mode())
		}
		if got, want := n.core.digest(), first.digest(); got != want {
			w.t.Fatalf("seed %d: node %d has %s, node 1 has %s", seed, n.id,
				document.Compact(n.core.Root()), document.Compact(first.Root()))
		}
		if got := operation.VersionOf(cmp.Or(n.disk, document.New("cib"))); got.Epoch != operation.VersionOf(first.Root()).Epoch {
			w.t.Fatalf("seed %d: disk of node %d has %s, the group %s", seed, n.id, got, operation.VersionOf(first.Root()))
		}
		if len(n.core.ops) != 0 || len(n.core.byID) != 0 {
			w.t.Fatalf("seed %d: node %d has %d writes without answer", seed, n.id, len(n.core.ops))
		}
	}
	if lost := w.lostWrites(); len(lost) > 0 {
		w.t.Fatalf("seed %d: writes that were acknowledged with quorum are lost: %v", seed, lost)
	}
	if len(w.unstored) > 0 {
		w.t.Fatalf("seed %d: writes were acknowledged with quorum on too few disks: %v", seed, w.unstored)
	}
	if partitions {
		return
	}
	w.checkCount(seed)
	have := document.NewIndex(first.Root())
	for id := range w.acked {
		if have[id] == nil {
			w.t.Fatalf("seed %d: acknowledged write %s is lost", seed, id)
		}
	}
}

// lostWrites returns the writes that were acknowledged with quorum and are not in the document.
func (w *simCluster) lostWrites() []string {
	have := document.NewIndex(w.nodes[0].core.Root())
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.safe)), func(id string) bool { return have[id] != nil })
}

// checkCount verifies that each request to increment the test counter was applied at most
// once, and exactly once if it was acknowledged.
//
// It allows one documented exception. If a crashed node returns with a write that the other nodes missed, its
// configuration replaces theirs. The other nodes then discard their cached results of earlier requests. Without those
// results they cannot recognize a retry, and might apply the request a second time.
func (w *simCluster) checkCount(seed uint64) {
	sure := 0
	for _, answered := range w.counted {
		if answered {
			sure++
		}
	}
	got := 0
	if nv := document.ByID(w.nodes[0].core.Root(), "", "count"); nv != nil {
		got, _ = strconv.Atoi(document.Get(nv, "value"))
	}
	mayRepeat := w.hadGap && slices.ContainsFunc(w.nodes, func(n *node) bool {
		return slices.Contains(n.log, "the running configuration was replaced, because a node that just started has a newer one") ||
			slices.Contains(n.log, "configuration changes of this partition are lost")
	})
	if got < sure || got > len(w.counted) && !mayRepeat {
		w.t.Fatalf("seed %d: %d increments were sent and %d acknowledged, but the counter is %d", seed, len(w.counted), sure, got)
	}
}

// seedCount returns the number of seeds to run in the main simulations.
func seedCount() uint64 { return cmp.Or(*seeds, seedsInTier(30)) }

// seedsInTier returns the given number of seeds in the full tier, and an eighth of it in the quick tier.
func seedsInTier(full uint64) uint64 {
	if tier.IsFull() {
		return full
	}
	return (full + 7) / 8
}

func simulate(t testing.TB, seed uint64, n int, partitions bool, releases ...protocol.Range) *simCluster {
	w := newSimCluster(t, seed, n)
	w.releases, w.lossy = releases, true
	for _, nd := range w.nodes {
		w.start(nd)
	}
	for range 4000 {
		w.step(partitions)
	}
	w.healAndDrain()
	w.check(seed, partitions)
	return w
}

var seeds = flag.Uint64("seeds", 0, "number of seeds to simulate; the default depends on the tier")

func TestAcknowledgedWritesSurviveMinorityCrashes(t *testing.T) {
	acked := 0
	for seed := range seedCount() {
		acked += len(simulate(t, seed, 3+2*int(seed%2), false).acked)
	}
	if acked < 20*int(seedCount()) {
		t.Errorf("only %d writes were acknowledged in %d runs", acked, seedCount())
	}
}

// unsavedWrites returns the acknowledged writes that are lost without a backup. Such a write is neither in the current
// document nor in any document that a node saved when it lost a merge.
func (w *simCluster) unsavedWrites() []string {
	missing := maps.Clone(w.acked)
	documents := []*etree.Element{w.nodes[0].core.Root()}
	for _, n := range w.nodes {
		documents = append(documents, n.discarded...)
	}
	for _, root := range documents {
		for id := range document.NewIndex(root) {
			delete(missing, id)
		}
	}
	return slices.Sorted(maps.Keys(missing))
}

func TestReplicasAgreeAfterPartitions(t *testing.T) {
	for seed := range seedCount() {
		w := simulate(t, seed, 2+int(seed%4), true)
		if missing := w.unsavedWrites(); len(missing) > 0 {
			t.Fatalf("seed %d: changes were discarded without being saved: %v", seed, missing)
		}
	}
}
