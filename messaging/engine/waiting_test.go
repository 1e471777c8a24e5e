// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging/conformance"
)

// This test checks that a node without quorum lists the missing nodes, each with the likely reason for its
// absence.
func TestNodeWithoutQuorumListsMissingNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		defer l.StopAll()
		waits := func(prefix string) string {
			t.Helper()
			entries, err := l.Nodes[1].Bus.Cmap(t.Context(), prefix)
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range entries {
				if e.Key == "runtime.votequorum.waiting_for" {
					return e.Value
				}
			}
			return ""
		}
		l.Start(1)
		l.Await(1, false, 1)
		const never = "node2 (no packets received from it since this node started), node3 (no packets received from it since this node started)"
		if got := waits("runtime.votequorum."); got != never {
			t.Errorf("after the start %q", got)
		}
		l.Start(2)
		l.Start(3)
		l.Await(1, true, 1, 2, 3)
		if got := waits("runtime."); got != "" {
			t.Errorf("with quorum %q", got)
		}
		cut := time.Now().Truncate(time.Second)
		self := conformance.AddrOf(1)
		l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == self) != (dst == self) })
		l.Await(1, false, 1)
		time.Sleep(time.Minute) // simulated time
		since := cut.Format(time.DateTime)
		if got, want := waits(""), "node2 (no link since "+since+"), node3 (no link since "+since+")"; got != want {
			t.Errorf("after the cut %q, want %q", got, want)
		}
		l.Hub.SetDrop(nil)
		l.Await(1, true, 1, 2, 3)
	})
}
