// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestDeletingAMissingAttributeStartsNoDampeningTimer(t *testing.T) {
	for isDeletion, want := range map[bool]int{true: 0, false: 1} {
		var table Table
		root := document.Empty("")
		up := Update{NodeID: "1"}
		up.Node, up.Name, up.Delete, up.Dampen = "n1", "a", isDeletion, time.Second
		if _, err := table.Take(root, up); err != nil {
			t.Fatal(err)
		}
		if got := table.Timers(root); len(got) != want {
			t.Errorf("deletion: %t: got the timers %v, want %d", isDeletion, got, want)
		}
	}
}
