// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"
	"testing"
)

// The controller refuses watchdog fencing if it sees this flag.
func TestFlagsShowThatVotesAreNotCounted(t *testing.T) {
	for _, off := range []bool{false, true} {
		c, err := New(Config{Self: 1, Votes: 1, ExpectedVotes: 3, Off: off})
		if err != nil {
			t.Fatal(err)
		}
		if flags := c.Result().Flags; slices.Contains(flags, "NoProvider") != off {
			t.Errorf("Off=%v: the flags are %q", off, flags)
		}
	}
}
