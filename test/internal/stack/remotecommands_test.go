// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"
)

// runWithRemoteCommands runs a scenario, and returns the final state of the simulation.
func runWithRemoteCommands(t *testing.T, text string) *world {
	t.Helper()
	w := newWorld(parse(t, text), nil)
	if f := w.run(); f != nil {
		t.Error(f)
	}
	return w
}
