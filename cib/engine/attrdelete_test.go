// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/messaging"
)

func mustSetAttr(t *testing.T, e *Engine, up cib.AttrUpdate) {
	t.Helper()
	if err := e.SetAttr(t.Context(), up); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// This test checks that deleting an attribute of node2 does not affect node1, even if the attribute sets of both
// nodes have the same ID. The IDs are the same when each node runs "attrd_updater --set NAME".
func TestAttributeDeletionDoesNotAffectOtherNodes(t *testing.T) {
	for name, updates := range map[string][]cib.AttrUpdate{
		"control":             {{Name: "link", Value: "1"}},
		"named set":           {{Name: "link", Value: "1", Set: "net"}},
		"after the named set": {{Name: "other", Value: "1", Set: "net"}, {Name: "link", Value: "1"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := cibtest.NewNet()
				engines := []*Engine{start(t, net.Bus(1, "node1"), "", nil), start(t, net.Bus(2, "node2"), "", nil)}
				synctest.Wait()
				for _, e := range engines {
					for _, up := range updates {
						mustSetAttr(t, e, up)
					}
				}
				mustSetAttr(t, engines[1], cib.AttrUpdate{Name: "link", Set: updates[len(updates)-1].Set, Delete: true})
				var have []string
				for _, id := range []string{"1", "2"} {
					if len(attrs.Find(engines[0].current.Load().root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: id, Name: "link"})) > 0 {
						have = append(have, id)
					}
				}
				if !slices.Equal(have, []string{"1"}) {
					t.Errorf("nodes %v have the attribute, want only node 1", have)
				}
			})
		})
	}
}

// This test checks that an acknowledged deletion of an attribute takes effect, even if the acknowledging node had
// an outdated CIB.
//
// While cibd is stopped on node1, node2 creates a permanent attribute. Then the test stops cibd on the other two
// nodes and starts cibd on node1. The messaging layer still has quorum. A client asks node1 to delete the
// attribute. If that request succeeds, the attribute must be gone after the other nodes have rejoined.
func TestAttributeDeletionOnOutdatedNodeIsNotLost(t *testing.T) {
	t.Run("by name", func(t *testing.T) { deleteOnOutdatedNode(t, false) })
	t.Run("by pattern", func(t *testing.T) { deleteOnOutdatedNode(t, true) })
}

func deleteOnOutdatedNode(t *testing.T, pattern bool) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		net := cibtest.NewNet()
		dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
		open := func(i int) *Engine {
			e := start(t, net.Bus(messaging.NodeID(i+1), fmt.Sprint("node", i+1)), dirs[i], nil)
			synctest.Wait()
			return e
		}
		engines := []*Engine{open(0), open(1), open(2)}
		_ = engines[0].Close()
		mustSetAttr(t, engines[1], cib.AttrUpdate{Node: "node2", Name: "standby", Value: "on", Permanent: true})
		_, _ = engines[1].Close(), engines[2].Close()

		outdated := open(0)
		err := outdated.SetAttr(t.Context(), cib.AttrUpdate{Node: "node2", Name: "standby", Delete: true, Pattern: pattern, Permanent: true})
		open(1)
		open(2)
		if err == nil && strings.Contains(text(t, outdated), "standby") {
			t.Error("the deletion was acknowledged in a ring with quorum, but the attribute still exists")
		}
	})
}
