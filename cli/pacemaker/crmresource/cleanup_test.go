// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/admin/resource"
)

// This test checks that a cleanup or refresh prints "Cleaned up" only for online nodes. The controller skips
// offline nodes, so the tool must not tell the administrator that the resource was probed on an offline node.
func TestCleanupReportsOnlyOnlineNodes(t *testing.T) {
	b := newFixture(t)
	target := b.target("db", "")
	messages := func() []string {
		_, lines := target.Cleanup(resource.CleanupOptions{})
		return lines
	}
	target.Cluster.FindNode("beta").Online = false
	if got, want := messages(), []string{"Cleaned up db on alpha"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	// If the command names an offline node explicitly, the tool must print "Cleaned up" for that node. In this
	// case the controller does not skip the node, but removes the node's shutdown locks.
	target.Node = target.Cluster.FindNode("beta")
	if got, want := messages(), []string{"Cleaned up db on beta"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
