// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

func TestNodeIsUnusedUntilItsControllerJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 2)
		l.Tune = func(cfg *engine.Config) { cfg.IsUnused = func() bool { return cfg.Self == 2 } }
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		for _, step := range []struct {
			group string
			want  bool
		}{{messaging.GroupCIB, true}, {messaging.GroupController, false}} {
			g, err := l.Nodes[2].Bus.Join(t.Context(), step.group)
			if err != nil {
				t.Fatal(err)
			}
			if err := g.Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second) // This advances the fake clock, so that the token carries both messages to node 1.
			status, err := l.Nodes[1].Bus.Status(t.Context())
			if nodes := status.View.Nodes; err != nil || nodes[0].Unused || nodes[1].Unused != step.want {
				t.Errorf("after node 2 has joined and left the group %s: %+v, error %v", step.group, nodes, err)
			}
		}
	})
}

// A node that restarts before the others miss it is a member in every quorum view. Only JoinedRing shows the restart.
func TestJoinedRingChangesOnlyForRestartedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.StartAll()
		defer l.StopAll()
		nodes := func() []messaging.Node {
			synctest.Wait()
			status, err := l.Nodes[1].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return status.View.Nodes
		}
		l.AwaitWhole()
		before := nodes()
		l.Kill(3)
		l.Hub.SetDrop(nil)
		l.Start(3)
		l.AwaitWhole()
		after := nodes()
		if before[1].JoinedRing == 0 || after[1] != before[1] || after[2].JoinedRing <= before[2].JoinedRing {
			t.Errorf("the restart of node 3 changed the view from %+v to %+v", before, after)
		}
		l.Stop(3)
		l.Await(1, true, 1, 2)
		if n := nodes()[2]; n.JoinedRing != 0 {
			t.Errorf("the absent node is %+v", n)
		}
	})
}
