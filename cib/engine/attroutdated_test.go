// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/messaging"
)

// This test checks that a node refuses to update a permanent attribute while the node's CIB might be outdated. The
// messaging layer has quorum, but cibd runs only on node1. The other nodes might already have an nvpair for the
// attribute. If node1 accepted the update, it could create a second nvpair with a different ID.
func TestOutdatedNodeRefusesToSetPermanentAttribute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := cibtest.NewNet()
		dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
		open := func(i int) *Engine {
			e := start(t, net.Bus(messaging.NodeID(i+1), fmt.Sprint("node", i+1)), dirs[i], nil)
			synctest.Wait()
			return e
		}
		for _, e := range []*Engine{open(0), open(1), open(2)} {
			_ = e.Close()
		}
		outdated := open(0)
		before := text(t, outdated)
		err := outdated.SetAttr(t.Context(), cib.AttrUpdate{Node: "node1", Name: "standby", Value: "on", Permanent: true})
		if cib.OutcomeOf(err) != cib.OutcomeLater || text(t, outdated) != before {
			t.Errorf("the update was attempted: %v", err)
		}
	})
}
