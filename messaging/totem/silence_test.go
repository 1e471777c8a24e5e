// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This test checks that a Core's serialized state includes how long each candidate for the
// next ring has been silent. Node 2 never answers during a membership negotiation, and a
// restored Core must exclude it at the same time as the original Core. Before the state is
// saved, node 3 is declared dead, which restarts the consensus timeout. The control case omits
// that step.
func TestSerializedStateIncludesHowLongNodesWereSilent(t *testing.T) {
	for name, hasSecondRound := range map[string]bool{"control": false, "second round": true} {
		t.Run(name, func(t *testing.T) {
			original, err := New(DefaultConfig(1, 3))
			if err != nil {
				t.Fatal(err)
			}
			original.Step(0, &Start{SavedRingSeq: 4, Durable: 1 << 20})
			original.proc = nodeSet{1, 2, 3}
			original.enterGather("test")
			now, limit := time.Duration(0), original.cfg.Consensus
			for ; now < limit/2; now += original.cfg.Join {
				original.Step(now, &Timer{ID: TimerJoin})
			}
			if hasSecondRound {
				original.Step(now, &SuspectDown{Nodes: []messaging.NodeID{3}})
			}
			restored, err := Restore(original.AppendState(nil))
			if err != nil {
				t.Fatal(err)
			}
			for ; now < 2*limit; now += original.cfg.Join {
				original.Step(now, &Timer{ID: TimerJoin})
				restored.Step(now, &Timer{ID: TimerJoin})
				if original.Digest() != restored.Digest() {
					t.Fatalf("at %v, the original has excluded %v, and the restored copy %v", now, original.failed, restored.failed)
				}
			}
		})
	}
}
