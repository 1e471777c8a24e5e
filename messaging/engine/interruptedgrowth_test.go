// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// configOfSize returns a configuration file that lists the nodes 1 to size.
func configOfSize(size messaging.NodeID) configFile {
	f := threeNodeConfig()
	f.nodes = nil
	for id := range size {
		f.nodes = append(f.nodes, id+1)
	}
	return f
}

// growingLab creates a lab for a cluster that will grow. The size argument is the final number of nodes, and the
// running argument is the number of nodes to start now. The initial nodelist contains only the started nodes.
func growingLab(t *testing.T, running, size messaging.NodeID, tune func(*fileLab, *engine.Config)) *fileLab {
	f := configOfSize(running)
	l := newFileLab(t, f)
	l.Count = int(size)
	t.Cleanup(l.StopAll)
	l.write(f, f.nodes...)
	fromFile := l.Tune
	l.Tune = func(c *engine.Config) {
		fromFile(c)
		if tune != nil {
			tune(l, c)
		}
	}
	for _, id := range f.nodes {
		l.Start(id)
	}
	awaitAll(l, f.nodes...)
	time.Sleep(5 * time.Second)
	return l
}

// This test checks that there is no split brain if a network split interrupts a reload that adds nodes. With nodes
// 1 to 5 present, a reload adds nodes 6 and 7. Node 2 is the last to approve the reload. The network splits just
// before node 2 transmits its approval, so only nodes 1 and 2 commit. The reload reports success, and nodes 6 and
// 7 start on the side of nodes 1 and 2. At most one side may have quorum. In the control case, the network splits
// one second after the reload.
func TestNoSplitBrainAfterInterruptedClusterExpansion(t *testing.T) {
	withControl(t, func(t *testing.T, duringReload bool) {
		sides := []side{{1, 2, 6, 7}, {3, 4, 5}}
		var armed atomic.Bool
		l := growingLab(t, 5, 7, func(l *fileLab, c *engine.Config) {
			read := c.Read
			c.Read = func(ctx context.Context) (*engine.Draft, error) {
				d, err := read(ctx)
				if err != nil {
					return nil, err
				}
				// When a node approves a reload, the node processes its own approval first, and then transmits the
				// approval. The last node to approve is therefore the first node to commit.
				d.Publish = func() error {
					if armed.Swap(false) {
						splitInto(l.Lab, sides...)
					}
					return nil
				}
				return d, nil
			}
		})
		f := configOfSize(7)
		l.write(f, f.nodes...)
		armed.Store(duringReload)
		gate := l.gate(2)
		time.AfterFunc(500*time.Millisecond, func() { close(gate) })
		if err := l.reload(1); err != nil {
			t.Fatalf("the scenario went wrong: %v", err)
		}
		if !duringReload {
			time.Sleep(time.Second)
			splitInto(l.Lab, sides...)
		}
		l.Start(6)
		l.Start(7)
		requireOneQuorateSide(t, l.Lab, sides...)
	})
}

// This test checks that a node with an outdated nodelist does not cause the eviction of a ring member. One of
// nodes 1 to 4 is absent during a reload that adds node 5. The absent node then returns with its old nodelist,
// either before or after node 5 starts.
func TestOutdatedNodelistDoesNotCauseEviction(t *testing.T) {
	for _, away := range variants[messaging.NodeID](1, 2, 3, 4) {
		for _, how := range variants("restart", "partition", "before the new node") {
			t.Run(fmt.Sprintf("node%d/%s", away, how), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { returnWithOldNodelist(t, away, how) })
			})
		}
	}
}

func returnWithOldNodelist(t *testing.T, away messaging.NodeID, how string) {
	l := growingLab(t, 4, 5, nil)
	f := configOfSize(5)
	rest := slices.DeleteFunc(slices.Clone(f.nodes), func(id messaging.NodeID) bool { return id == away })
	if how == "partition" {
		splitInto(l.Lab, rest, side{away})
	} else {
		l.Stop(away)
	}
	time.Sleep(5 * time.Second)
	l.write(f, rest...)
	if err := l.reload(rest[0]); err != nil {
		t.Fatal(err)
	}
	members, late := rest, away
	if how == "before the new node" {
		members, late = side{1, 2, 3, 4}, 5
		l.Start(away)
	} else {
		l.Start(5)
	}
	awaitAll(l, members...)
	time.Sleep(20 * time.Second)
	if how == "partition" {
		l.Hub.SetDrop(nil)
	} else {
		l.Start(late)
	}
	g, err := l.Nodes[members[0]].Bus.Join(t.Context(), "g")
	if err != nil {
		t.Fatal(err)
	}
	rings, longest := map[messaging.RingID]bool{}, time.Duration(0)
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		sent := time.Now()
		if err := g.Multicast(t.Context(), []byte("x")); err != nil {
			t.Fatal(err)
		}
		conformance.Read(t, g, func(ev messaging.Event) bool { return conformance.Members(ev) < 0 })
		longest = max(longest, time.Since(sent))
		for _, id := range members {
			v := viewOf(t, l, id)
			rings[v.Ring] = true
			isEvicted := func(n messaging.Node) bool { return !n.Member && slices.Contains(members, n.ID) }
			if !v.Quorate || slices.ContainsFunc(v.Nodes, isEvicted) {
				t.Fatalf("node %d has lost a member or its quorum: %+v", id, v)
			}
		}
	}
	t.Logf("the members saw %d rings, and the slowest message took %s", len(rings), longest)
}
