// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"slices"
	"testing"
)

// The controller skips offline nodes. An administrator who refreshes a resource must not be told that it was probed there.
func TestCleanupReportsOnlyOnlineNodes(t *testing.T) {
	b := newFixture(t)
	k := b.invocationFor("db", "")
	k.c.FindNode("beta").Online = false
	if got, want := k.cleanupMessages(k.r), []string{"Cleaned up db on alpha"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	// A refresh that names an offline node removes its shutdown locks.
	k.n = k.c.FindNode("beta")
	if got, want := k.cleanupMessages(k.r), []string{"Cleaned up db on beta"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
