// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/transport"
)

// moveNode changes the address of one node in a configuration.
func moveNode(c *engine.Config, id messaging.NodeID, to netip.Addr) {
	c.Nodes, c.Links = slices.Clone(c.Nodes), slices.Clone(c.Links)
	for i := range c.Nodes {
		if c.Nodes[i].ID == id {
			c.Nodes[i].Addrs = map[int]netip.Addr{0: to}
		}
	}
	if c.Self == id {
		c.Links[0].Local = to
	}
}

// This test checks that an automatic reload does not cause a split brain. A node reloads
// corosync.conf automatically when its own address changes.
//
// The administrator edits the file on all nodes, giving node 3 a new address and changing the quorum device. The
// address of node 3's machine then changes, so node 3 reloads alone. If an administrator starts a reload, the absent
// nodes are assumed to be down. An automatic reload must not assume that about nodes 1 and 2. At most one side may have
// quorum. In the control case, node 3 gets the edited file by restarting instead.
func TestAutomaticReloadAfterAnAddressChangeCausesNoSplitBrain(t *testing.T) {
	tier.RequireFull(t)
	for _, c := range []struct{ name, before, after string }{
		{"add a server", "", serverSection("203.0.113.1")},
		{"add a disk", "", diskSection("/a")},
		{"replace the server", serverSection("203.0.113.1"), serverSection("203.0.113.2")},
	} {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, keepsRunning bool) {
				oldAddr, newAddr := conformance.AddrOf(3), netip.MustParseAddr("198.51.100.33")
				var isMoved, hasReloaded atomic.Bool
				l := newDeviceLab(t, 3, c.before)
				tune := l.Tune
				l.Tune = func(cfg *engine.Config) {
					cfg.StrictSource = true // This is the default of block_unlisted_ips.
					tune(cfg)
					if cfg.Self != 3 {
						return
					}
					if isMoved.Load() {
						moveNode(cfg, 3, newAddr)
						cfg.Wire = func(h transport.Handler) (transport.Wire, error) { return l.Hub.Attach(h, newAddr), nil }
						return
					}
					cfg.Stranded = func(context.Context) bool { return isMoved.Load() && !hasReloaded.Load() }
					read := cfg.Read
					cfg.Read = func(ctx context.Context) (*engine.Draft, error) {
						d, err := read(ctx)
						if err == nil {
							moveNode(&d.Config, 3, newAddr)
							d.Wire = []transport.LinkConfig{{Bind: netip.AddrPortFrom(newAddr, d.Config.Links[0].Port)}}
							d.Publish = func() error { hasReloaded.Store(true); return nil }
						}
						return d, err
					}
				}
				l.StopAll()
				l.StartAll()
				l.AwaitWhole()
				time.Sleep(15 * time.Second)

				l.edit(c.after)
				if !keepsRunning {
					l.Stop(3)
				}
				l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == oldAddr || dst == oldAddr })
				isMoved.Store(true)
				if !keepsRunning {
					l.Start(3)
				}
				time.Sleep(5 * time.Minute)
				if hasReloaded.Load() != keepsRunning {
					t.Fatal("the scenario went wrong: node 3 must reload only if it keeps running")
				}
				requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
			})
		})
	}
}

// removeFourthNode starts four nodes, stops node 4 and removes it with a reload. If isInterrupted is true, the network
// separates all nodes just before node 3 approves the reload, so that only node 3 applies it.
func removeFourthNode(t *testing.T, isInterrupted bool) *fileLab {
	t.Helper()
	f := threeNodeConfig()
	f.nodes = side{1, 2, 3, 4}
	l := newFileLab(t, f, f.nodes...)
	t.Cleanup(l.StopAll)
	awaitAll(l, f.nodes...)
	time.Sleep(5 * time.Second)
	l.Stop(4)
	time.Sleep(5 * time.Second)
	f.nodes = side{1, 2, 3}
	l.write(f, f.nodes...)
	gate, asked := l.gate(3), make(chan error, 1)
	go func() {
		_, err := l.Nodes[1].Bus.Reload(t.Context())
		asked <- err
	}()
	time.Sleep(500 * time.Millisecond)
	// Send a message from node 3, so that node 3 holds the token. On an idle ring, the token
	// stays with the last sender.
	if _, err := l.Nodes[3].Bus.Join(t.Context(), "g"); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Millisecond)
	if isInterrupted {
		splitInto(l.Lab, side{1}, side{2}, side{3})
	}
	close(gate)
	t.Logf("the reload on node 1 returned: %v", <-asked)
	time.Sleep(10 * time.Second)
	return l
}

// This test interrupts a reload that removes a node, and checks that all remaining nodes still lower their expected
// votes. Only node 3 applies the reload at first. Nodes 1 and 2 apply it once the network has recovered. Node 1 then
// fails, and nodes 2 and 3 must keep quorum. In the control case, the reload is not interrupted.
func TestRemovingANodeLowersExpectedVotesEvenIfReloadIsInterrupted(t *testing.T) {
	tier.RequireFull(t)
	for _, c := range []struct {
		name  string
		first []side // the first step of the network's recovery
	}{
		{"two nodes meet first", []side{{1}, {2, 3}}},
		{"all links return together", []side{{1, 2, 3}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			withControl(t, func(t *testing.T, isInterrupted bool) {
				l := removeFourthNode(t, isInterrupted)
				splitInto(l.Lab, c.first...)
				time.Sleep(time.Minute)
				splitInto(l.Lab, side{1, 2, 3})
				time.Sleep(5 * time.Minute)
				for _, id := range (side{1, 2, 3}) {
					if l.get(id, appliedConfigKey) == "" {
						t.Fatalf("the scenario went wrong: node %d has not applied the reload", id)
					}
					if v := currentViewOf(t, l.Lab, id); v.ExpectedVotes != 3 {
						t.Errorf("node %d expects %d votes, although all nodes run a nodelist of three", id, v.ExpectedVotes)
					}
				}
				l.Kill(1)
				time.Sleep(time.Minute)
				if v := currentViewOf(t, l.Lab, 2); !v.Quorate {
					t.Errorf("two of three nodes have no quorum, with %d of %d votes", v.TotalVotes, v.ExpectedVotes)
				}
			})
		})
	}
}

// This test checks that quorum.cancel_wait_for_all restores quorum after an interrupted change
// of the quorum device. A network split interrupts the reload, and node 1 fails before it has
// confirmed the new device. Nodes 2 and 3 must get quorum once the administrator sets the key
// to assert that node 1 is down. In the control case, the reload is not interrupted.
func TestAdministratorCanRestoreQuorumAfterAnInterruptedReload(t *testing.T) {
	withControl(t, func(t *testing.T, isInterrupted bool) {
		l := newDeviceLab(t, 3, serverSection("203.0.113.1"))
		l.lastVoter = 3
		l.edit(serverSection("203.0.113.2"))
		if isInterrupted {
			split := func() { splitInto(l.Lab, side{1}, side{2}, side{3}) }
			l.onCommit.Store(&split)
		}
		_, err := l.Nodes[2].Bus.Reload(t.Context())
		t.Logf("the reload returned: %v", err)
		time.Sleep(time.Second)
		l.Kill(1)
		splitInto(l.Lab, side{2, 3})
		time.Sleep(time.Minute)
		cancel := messaging.CmapEntry{Key: "quorum.cancel_wait_for_all", Type: "u8", Value: "1"}
		if err := l.Nodes[2].Bus.SetCmap(t.Context(), cancel); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if v := currentViewOf(t, l.Lab, 2); !v.Quorate {
			t.Errorf("no quorum with %d of %d votes after the wait was canceled", v.TotalVotes, v.ExpectedVotes)
		}
	})
}

// This test checks that all ring members agree on the expected votes, even if one member has applied a reload late.
// While node 5 is down, node 4 misses a reload and applies it after rejoining. The administrator then raises the
// expected votes and starts node 5, which must get the same expected votes as node 1. In the control case, node 4 takes
// part in the reload.
func TestExpectedVotesAgreeAfterALateReload(t *testing.T) {
	withControl(t, func(t *testing.T, missesReload bool) {
		l := newDeviceLab(t, 5, "")
		l.Stop(5)
		if missesReload {
			splitInto(l.Lab, side{1, 2, 3}, side{4})
		}
		time.Sleep(15 * time.Second)
		l.edit("wait_for_all: 0")
		if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
			t.Fatalf("the scenario went wrong: %v", err)
		}
		splitInto(l.Lab, side{1, 2, 3, 4, 5})
		time.Sleep(time.Minute)
		if err := l.Nodes[1].Bus.SetExpectedVotes(t.Context(), 7); err != nil {
			t.Fatalf("the scenario went wrong: %v", err)
		}
		l.Start(5)
		time.Sleep(time.Minute)
		first, last := currentViewOf(t, l.Lab, 1), currentViewOf(t, l.Lab, 5)
		if first.ExpectedVotes != last.ExpectedVotes {
			t.Errorf("node 1 expects %d votes, but node 5 expects %d", first.ExpectedVotes, last.ExpectedVotes)
		}
	})
}
