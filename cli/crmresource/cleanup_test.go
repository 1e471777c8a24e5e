// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"slices"
	"testing"
)

// This test checks that a cleanup or refresh prints "Cleaned up" only for online nodes. The controller skips
// offline nodes, so the tool must not tell the administrator that the resource was probed on an offline node.
func TestCleanupReportsOnlyOnlineNodes(t *testing.T) {
	b := newFixture(t)
	k := b.invocationFor("db", "")
	k.c.FindNode("beta").Online = false
	if got, want := k.cleanupMessages(k.r), []string{"Cleaned up db on alpha"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	// If the command names an offline node explicitly, the tool must print "Cleaned up" for that node. In this
	// case the controller does not skip the node, but removes the node's shutdown locks.
	k.n = k.c.FindNode("beta")
	if got, want := k.cleanupMessages(k.r), []string{"Cleaned up db on beta"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
