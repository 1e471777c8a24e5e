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
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// The protocol versions of the releases.
var (
	speaks8dd9f1e = protocol.Range{Oldest: 1, Newest: 1}
	speaks70c3bf3 = protocol.Range{Oldest: 1, Newest: 4}
	speaksAd9bb27 = protocol.Range{Oldest: 1, Newest: 5}
	speaksCurrent = protocol.Range{Oldest: Oldest, Newest: Newest}
)

// This test checks that a group uses the highest protocol version that all of its members support. Each time a
// node starts, it runs a randomly chosen release. At the end, all nodes are upgraded.
func TestMixedReleasesUseHighestCommonProtocolVersion(t *testing.T) {
	for seed := range seedCount() {
		w := simulate(t, 1000+seed, 2+int(seed%4), seed%2 == 0, speaksAd9bb27, speaksCurrent, speaksCurrent)
		want := w.nodes[0].core.supported.Newest
		for _, n := range w.nodes {
			want = min(want, n.core.supported.Newest)
		}
		for _, n := range w.nodes {
			if got := n.core.negotiated.version; got != want {
				t.Fatalf("seed %d: node %d uses %d, all speak %d", seed, n.id, got, want)
			}
		}
		w.releases = nil
		for _, n := range w.nodes {
			w.reboot(n)
		}
		w.check(seed, true)
		if got := w.nodes[0].core.negotiated.version; got != Newest {
			t.Fatalf("seed %d: the upgraded group uses %d", seed, got)
		}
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
	r, all := newGroupWithVersions(t, protocol.Range{Oldest: 6, Newest: 7}, speaksCurrent, speaksAd9bb27)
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
	why := "node 3 speaks CIB protocol 1..5, but the cluster uses 6: upgrade node 3"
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
	old, later := speaksCurrent, protocol.Range{Oldest: Newest + 1, Newest: Newest + 1}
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
	w := newSimCluster(t, 1, 3)
	w.releases = []protocol.Range{speaksAd9bb27}
	w.healAndDrain()
	w.releases = nil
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
	if c := upgraded.core; c.Members() != 3 || c.negotiated.version != speaksAd9bb27.Newest ||
		!slices.Contains(upgraded.log, "continuing CIB synchronization without the members that do not respond") {
		t.Errorf("%d members use version %d: %v", c.Members(), c.negotiated.version, upgraded.log)
	}
}

// joinScripted adds node 3 to the group of nodes 1 and 2. It has no replica; the test sends its messages.
func (r *testGroup) joinScripted() (say func(message)) {
	r.ring++
	ch := &messaging.ConfigChange{
		Ring:    messaging.RingID{Rep: 1, Seq: r.ring},
		Members: []messaging.MemberID{member(1), member(2), member(3)},
		Joined:  []messaging.MemberChange{{Member: member(3), Reason: messaging.ReasonNodeUp}},
	}
	r.step(1, &View{Change: ch})
	r.step(2, &View{Change: ch})
	return func(m message) {
		m.Tag = r.cores[1].tag
		for _, n := range []messaging.NodeID{1, 2} {
			r.step(n, &Deliver{From: member(3), Body: encode(&m)})
		}
		r.deliverAll(1, 2)
	}
}

// A node that is too old joins with a document that would win every merge. It then carries on as 8dd9f1e does, which
// does not notice that it is excluded.
func TestTooOldNodeCannotChangeTheCIB(t *testing.T) {
	for name, speaks := range map[string]protocol.Range{"8dd9f1e": speaks8dd9f1e, "70c3bf3": speaks70c3bf3} {
		t.Run(name, func(t *testing.T) {
			r, all := newGroupWithVersions(t, speaksCurrent, speaksCurrent)
			r.write(1, 1, "kept")
			r.deliverAll(all...)
			want := configDigest(r.cores[1].Root())

			erase := message{Kind: kindWrite, Req: &sentRequest{Op: cib.OpErase, Force: true}, Meta: &operation.Meta{}}
			say := r.joinScripted()
			say(message{Kind: kindSkip, Out: []messaging.MemberID{member(1), member(2)}})
			say(erase)
			say(message{Kind: kindState, St: &statement{
				Version: cib.Version{AdminEpoch: 9, Epoch: 99}, Digest: "other", Min: int(speaks.Oldest), Max: int(speaks.Newest),
			}})
			say(message{Kind: kindPart, Part: &part{Total: 1, Data: document.Compact(document.Empty(""))}})
			say(message{Kind: kindResync})
			say(erase)
			for _, n := range all {
				if c := r.cores[n]; c.Mode() != ModeReady || c.Members() != 2 || configDigest(c.Root()) != want {
					t.Errorf("node %d is %s with %d members and has %s", n, c.Mode(), c.Members(), document.Compact(c.Root()))
				}
			}
			if !slices.ContainsFunc(r.notices, func(s string) bool { return strings.Contains(s, "upgrade node 3 to release ad9bb27 first") }) {
				t.Errorf("the log does not say what to do: %v", r.notices)
			}

			r.write(1, 2, "later")
			r.deliverAll(all...)
			if !r.answered(2) || r.answers[2] != nil {
				t.Errorf("the cluster does not go on: %v", r.answers)
			}
		})
	}
}

// A node that has skipped a release joins a running cluster that is too old for it.
func TestNodeThatSkipsAReleaseRefusesWrites(t *testing.T) {
	r, _ := newGroupWithVersions(t, speaks70c3bf3, speaks70c3bf3)
	r.add(3, document.Empty(""))
	r.setAttr(3, 1, cib.AttrUpdate{Name: "queued", Value: "1"})
	all := []messaging.NodeID{1, 2, 3}
	r.changeMembership(all, all[2:], nil)
	r.deliverAll(all...)
	r.setAttr(3, 2, cib.AttrUpdate{Name: "later", Value: "1"})
	r.write(3, 3, "a")
	for id := uint64(1); id <= 3; id++ {
		if err := r.answers[id]; err == nil || !strings.Contains(err.Error(), "upgrade the other nodes to release ad9bb27 first") {
			t.Errorf("request %d: %v", id, err)
		}
	}
	if len(r.sent) > 0 || len(r.cores[3].byID) > 0 {
		t.Errorf("node 3 has sent %d messages and waits for %d requests", len(r.sent), len(r.cores[3].byID))
	}
}
