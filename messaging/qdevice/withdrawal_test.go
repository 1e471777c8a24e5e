// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import (
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/google/go-cmp/cmp"
)

// This test checks that a node drops a withdrawn vote before it replies to the server, even if the withdrawal
// names a ring that the node has just left. The order matters because the server takes the reply as proof that the
// node has stopped using the vote.
func TestClientGivesUpVoteBeforeAcknowledgingWithdrawal(t *testing.T) {
	for name, mode := range map[string]Mode{"heuristics are running": Sync, "report is in transit": Off} {
		t.Run(name, func(t *testing.T) {
			cfg := nodeOf(&datadriven.TestData{})
			cfg.Checks = mode
			c := New(cfg)
			var last strings.Builder
			for _, step := range []string{"ring 4 1 2", "let in", "checked 1 pass", "info ack 4", "ring 8 1", "info nack 4"} {
				last.Reset()
				for _, ev := range events(t, c, strings.Fields(step)) {
					show(&last, c.Step(0, ev))
				}
			}
			if diff := cmp.Diff("  vote false for 1.4\n  → vote info reply seq=9\n", last.String()); diff != "" {
				t.Error(diff)
			}
		})
	}
}
