// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peer

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

// This test checks that the node name that the ring reports takes precedence over an outdated name in the CIB. The
// two names differ if two machines have swapped their node IDs.
func TestNodeNameFromRingOverridesNameFromCIB(t *testing.T) {
	stored := func(uuid string) string { return map[string]string{"1": "a", "2": "b"}[uuid] }
	c := New()
	c.SetView(messaging.QuorumView{Nodes: []messaging.Node{{ID: 1}, {ID: 2}}})
	c.NameAbsentNodes(stored)
	if n := c.ByName("a"); n == nil || n.ID != 1 {
		t.Fatalf("a is %+v, want node 1", n)
	}

	c.SetView(messaging.QuorumView{Nodes: []messaging.Node{{ID: 1}, {ID: 2, Name: "a", Member: true}}})
	c.NameAbsentNodes(stored)
	if n := c.ByName("a"); n == nil || n.ID != 2 || c.Find(1).Name != "" {
		t.Fatalf("a is %+v, and node 1 is named %q", n, c.Find(1).Name)
	}
}
