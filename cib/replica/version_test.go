// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// This test checks that a group uses the highest protocol version that all of its members support. Each time a
// node starts, it runs a randomly chosen release.
func TestMixedReleasesUseHighestCommonProtocolVersion(t *testing.T) {
	releases := []protocol.Range{{Oldest: 1, Newest: 1}, {Oldest: 1, Newest: 2}, {Oldest: 1, Newest: 3}, {Oldest: 1, Newest: 4}, {Oldest: 1, Newest: 5}}
	used := map[protocol.Version]int{}
	for seed := range seedCount() {
		w := simulate(t, 1000+seed, 2+int(seed%4), seed%2 == 0, releases...)
		want := w.nodes[0].core.supported.Newest
		for _, n := range w.nodes {
			want = min(want, n.core.supported.Newest)
		}
		for _, n := range w.nodes {
			if got := n.core.negotiated.version; got != want {
				t.Fatalf("seed %d: node %d uses %d, all speak %d", seed, n.id, got, want)
			}
		}
		used[want]++
	}
	if !testing.Short() && len(used) < 2 {
		t.Errorf("only %v was drawn", used)
	}
}

// newGroupWithVersions returns a group of replicas that support the given protocol versions.
func newGroupWithVersions(t *testing.T, ranges ...protocol.Range) (*testGroup, []messaging.NodeID) {
	r := newTestGroup(t)
	var all []messaging.NodeID
	for i, supported := range ranges {
		n := messaging.NodeID(i + 1)
		r.add(n, document.Empty(""))
		r.cores[n].supported = supported
		all = append(all, n)
	}
	r.changeMembership(all, all, nil)
	r.deliverAll(all...)
	return r, all
}

func TestIncompatibleMemberIsExcluded(t *testing.T) {
	r, all := newGroupWithVersions(t, protocol.Range{Oldest: 2, Newest: 3}, protocol.Range{Oldest: 2, Newest: 2}, protocol.Range{Oldest: 1, Newest: 1})
	for n, want := range map[messaging.NodeID]Mode{1: ModeReady, 2: ModeReady, 3: ModeRefused} {
		if got := r.cores[n].Mode(); got != want {
			t.Errorf("node %d is %s, want %s", n, got, want)
		}
	}
	r.write(1, 7, "a")
	r.write(3, 8, "b")
	r.deliverAll(all...)
	if !r.answered(7) || r.answers[7] != nil {
		t.Errorf("the others do not go on: %v", r.answers)
	}
	why := "node 3 speaks CIB protocol 1..1, but the cluster uses 2: upgrade node 3"
	var refused *cib.Error
	if !errors.As(r.answers[8], &refused) || refused.Code != cib.CodeProtocol || !strings.Contains(refused.Msg, why) {
		t.Errorf("the refused node answers %v", r.answers[8])
	}
	for _, by := range []string{"1: 1", "2: 1", "3: 2"} {
		if !slices.ContainsFunc(r.notices, func(s string) bool { return strings.HasPrefix(s, by) && strings.Contains(s, why) }) {
			t.Errorf("not logged by node %s: %v", by, r.notices)
		}
	}
	// Check that node 3 stays excluded when node 1 leaves, and that node 3 accepts writes once it is the only
	// member.
	r.changeMembership([]messaging.NodeID{2, 3}, nil, []messaging.NodeID{1})
	r.deliverAll(2, 3)
	r.write(2, 9, "c")
	r.deliverAll(2, 3)
	if r.answers[9] != nil || !r.answered(9) || r.cores[3].Mode() != ModeRefused {
		t.Errorf("after node 1 left: %v, node 3 is %s", r.answers, r.cores[3].Mode())
	}
	r.changeMembership([]messaging.NodeID{3}, nil, []messaging.NodeID{2})
	r.deliverAll(3)
	r.write(3, 10, "d")
	r.deliverAll(3)
	if r.answers[10] != nil || !r.answered(10) {
		t.Errorf("alone node 3 is %s: %v", r.cores[3].Mode(), r.answers)
	}
}

// This test checks that running members are never excluded in favor of joining nodes that have an incompatible protocol
// version. That holds even if the joining nodes are the majority.
func TestIncompatibleNewNodesCannotEvictRunningMembers(t *testing.T) {
	old, later := protocol.Range{Oldest: 1, Newest: 1}, protocol.Range{Oldest: 2, Newest: 2}
	r, _ := newGroupWithVersions(t, old)
	for _, n := range []messaging.NodeID{2, 3} {
		r.add(n, document.Empty(""))
		r.cores[n].supported = later
	}
	r.changeMembership([]messaging.NodeID{1, 2, 3}, []messaging.NodeID{2, 3}, nil)
	r.deliverAll(1, 2, 3)
	if r.cores[1].Mode() != ModeReady || r.cores[2].Mode() != ModeRefused || r.cores[3].Mode() != ModeRefused {
		t.Errorf("node 1 is %s, 2 %s, 3 %s", r.cores[1].Mode(), r.cores[2].Mode(), r.cores[3].Mode())
	}
}

func TestHungMemberOnOlderReleaseIsNotExcluded(t *testing.T) {
	w := newRunningCluster(t, 3, withoutTerms)
	upgraded, hanging, joining := w.nodes[0], w.nodes[1], w.nodes[2]
	w.quiet = true
	w.crash(joining)
	w.crash(upgraded)
	w.start(upgraded)
	w.drain()
	hanging.paused = true
	w.start(joining)
	for range 4 * skipAfter {
		for _, n := range []*node{upgraded, joining} {
			w.run(n, -1)
			w.deliverNext(n)
			w.handle(n, &Tick{})
		}
	}
	if c := upgraded.core; c.Members() != 3 || c.negotiated.version != withoutTerms[0].Newest ||
		!slices.Contains(upgraded.log, "continuing CIB synchronization without the members that do not respond") {
		t.Errorf("%d members use version %d: %v", c.Members(), c.negotiated.version, upgraded.log)
	}
}
