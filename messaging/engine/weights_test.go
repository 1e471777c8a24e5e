// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// assignVotes sets the votes of all nodes. The votes are listed in node order, starting with node 1.
func assignVotes(c *engine.Config, votes []uint32) {
	c.Nodes = append([]engine.Node(nil), c.Nodes...)
	c.Quorum.Votes, c.Quorum.ExpectedVotes = votes[c.Self-1], 0
	for i := range c.Nodes {
		c.Nodes[i].Votes = votes[c.Nodes[i].ID-1]
		c.Quorum.ExpectedVotes += c.Nodes[i].Votes
	}
	c.Digest = sha256.Sum256(fmt.Append(nil, votes))
}

// reweighedLab starts a cluster whose nodes have the votes that are listed in the before argument. If the test
// reloads the configuration, the nodes get the votes that are listed in the after argument.
func reweighedLab(t *testing.T, before, after []uint32) *fileLab {
	f := threeNodeConfig()
	f.nodes = side{1, 2, 3, 4}[:len(before)]
	l := newFileLab(t, f)
	tune := l.Tune
	l.Tune = func(c *engine.Config) {
		tune(c)
		assignVotes(c, before)
		read := c.Read
		c.Read = func(ctx context.Context) (*engine.Draft, error) {
			d, err := read(ctx)
			if err == nil {
				assignVotes(&d.Config, after)
				d.Digest, d.Text = d.Config.Digest, fmt.Append(nil, after)
			}
			return d, err
		}
	}
	for _, id := range f.nodes {
		l.Start(id)
	}
	t.Cleanup(l.StopAll)
	awaitAll(l, f.nodes...)
	time.Sleep(5 * time.Second)
	return l
}

func currentViewOf(t *testing.T, l *conformance.Lab, id messaging.NodeID) messaging.QuorumView {
	t.Helper()
	s, err := l.Nodes[id].Bus.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s.View
}

// This test checks that quorum is calculated from the new votes after a reload has redistributed the votes. With
// all nodes present, a reload moves one vote from node 1 to node 4. A minute later, nodes 1 and 2 fail. Nodes 3
// and 4 then have three of the five votes, and must be quorate. In the control case, the nodes have their final
// votes from the start.
func TestMajorityIsQuorateAfterReloadRedistributesVotes(t *testing.T) {
	withControl(t, func(t *testing.T, moved bool) {
		before, after := []uint32{1, 1, 1, 2}, []uint32{1, 1, 1, 2}
		if moved {
			before = []uint32{2, 1, 1, 1}
		}
		l := reweighedLab(t, before, after)
		if err := l.reload(1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		splitInto(l.Lab, side{1}, side{2}, side{3, 4})
		time.Sleep(time.Minute)
		if v := currentViewOf(t, l.Lab, 4); !v.Quorate {
			t.Errorf("no quorum with %d of %d votes, although %d are enough", v.TotalVotes, v.ExpectedVotes, v.Quorum)
		}
	})
}

// This test checks that there is no split brain if a network split interrupts a reload that
// redistributes the votes. With all nodes present, a reload moves two votes from node 3 to
// node 1, which leaves the expected votes unchanged. Node 3 is partitioned from the other
// nodes just before node 1 sends the last approval of the reload. Node 3 therefore never
// applies the reload, and keeps its old votes. At most one partition may be quorate.
func TestNoSplitBrainAfterInterruptedReloadOfNodeVotes(t *testing.T) {
	withControl(t, func(t *testing.T, interrupted bool) {
		l := reweighedLab(t, []uint32{1, 1, 3}, []uint32{3, 1, 1})
		gate := l.gate(1)
		asked := make(chan error, 1)
		go func() { asked <- l.reload(1) }()
		time.Sleep(500 * time.Millisecond)
		// Send a message from node 1, so that node 1 holds the token. On an idle ring, the token
		// stays with the last sender.
		if _, err := l.Nodes[1].Bus.Join(t.Context(), "g"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
		if interrupted {
			splitInto(l.Lab, side{1, 2}, side{3})
		}
		close(gate)
		if err := <-asked; err != nil {
			t.Logf("the reload failed: %v", err)
		}
		time.Sleep(time.Second)
		splitInto(l.Lab, side{1, 2}, side{3})
		requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
	})
}

// This test checks that a restarted node waits for the quorum lease of its old partition to expire. Until then, the
// node must not help another partition to get quorum. At first, nodes 1 and 3 have quorum, and node 2 is isolated. Node
// 3 then restarts and joins node 2. It must wait for node 1's lease to expire.
//
// A node may skip that wait if its new ring has too few votes for quorum. However, node 3 does not yet know how many
// votes node 2 has. If node 3 underestimated node 2's votes and skipped the wait, nodes 1 and 2 would be quorate at the
// same time.
func TestLeasePreventsTwoQuorumsWhenVotesAreUnequal(t *testing.T) {
	withControl(t, func(t *testing.T, unequal bool) {
		votes := []uint32{1, 1, 1}
		if unequal {
			votes = []uint32{2, 2, 1}
		}
		l := votingLab(t, 3, "lease: 3000", func(c *engine.Config) { assignVotes(c, votes) })
		splitInto(l, side{1, 3}, side{2})
		l.Await(1, true, 1, 3)
		time.Sleep(time.Minute)
		l.Kill(3)
		splitInto(l, side{1}, side{2, 3})
		l.Start(3)
		var overlap time.Duration
		for range 1000 {
			time.Sleep(10 * time.Millisecond)
			if currentViewOf(t, l, 2).Quorate && currentViewOf(t, l, 1).Quorate {
				overlap += 10 * time.Millisecond
			}
		}
		l.Await(2, true, 2, 3)
		if overlap > 0 {
			t.Errorf("nodes 1 and 2 were both quorate in different partitions for %s", overlap)
		}
	})
}

// This test checks that wait_for_all also waits for the quorum device. Both nodes start while the arbitration
// server is unreachable, and must not get quorum. As in corosync, the option waits for all expected votes, which
// include the device's votes.
func TestWaitForAllOptionAlsoWaitsForQuorumDevice(t *testing.T) {
	withControl(t, func(t *testing.T, unreachable bool) {
		w := newWitness()
		var restarted atomic.Bool
		options := "wait_for_all: 1\ndevice {\nmodel: net\nnet {\nhost: 192.0.2.9\nalgorithm: lms\n}\n}"
		l := votingLab(t, 2, options, func(c *engine.Config) {
			if restarted.Load() && unreachable {
				w.cut(c.Self)
			}
			w.attach(c)
		})
		l.Stop(1)
		l.Stop(2)
		time.Sleep(time.Minute)
		restarted.Store(true)
		l.StartAll()
		time.Sleep(5 * time.Minute)
		if v := currentViewOf(t, l, 1); v.Quorate == unreachable || v.WaitForAll != unreachable {
			t.Errorf("quorate is %v with %d of %d votes and the nodes %+v", v.Quorate, v.TotalVotes, v.ExpectedVotes, v.Nodes)
		}
	})
}
