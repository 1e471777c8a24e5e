// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reload

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

// FuzzDeliver delivers arbitrary messages to one node of a three-node ring. Each message
// takes four bytes of input: sender, kind, round and digest (0 for an invalid file). The
// node may commit a change only if all nodes, including itself, voted for the same digest.
func FuzzDeliver(f *testing.F) {
	f.Add([]byte{2, 1, 2, 7, 1, 2, 2, 7, 2, 2, 2, 7, 3, 2, 2, 7})
	f.Add([]byte{1, 1, 1, 7, 1, 2, 1, 7, 2, 2, 1, 7, 3, 2, 1, 8})
	f.Add([]byte{2, 1, 2, 7, 2, 3, 2, 0, 3, 1, 3, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		ring, all := messaging.RingID{Rep: 1, Seq: 4}, []messaging.NodeID{1, 2, 3}
		c := New(1, Digest{})
		c.Changing(ring)
		c.Synced(ring, all, nil)
		c.Ask()
		votes := map[messaging.NodeID]byte{}
		for ; len(data) >= 4; data = data[4:] {
			from, digest := messaging.NodeID(data[0]%5), data[3]
			m := Message{
				Kind:  Kind(data[1] % 5),
				Round: Round{Origin: messaging.NodeID(data[2] % 4), Count: uint64(data[2] / 64), Rep: ring.Rep, Seq: ring.Seq},
			}
			if digest == 0 {
				m.Faults = make([]string, data[2])
			} else {
				m.Digest = []byte{digest}
			}
			open := c.open
			if m.Kind == Vote && open != nil && m.Round == *open && !c.hasVoted(from) {
				votes[from] = digest
			}
			for _, a := range c.Deliver(from, m) {
				if _, ok := a.(*Commit); ok && (votes[1] == 0 || votes[1] != votes[2] || votes[1] != votes[3]) {
					t.Fatalf("a change was committed although the votes are %v", votes)
				}
			}
			if c.open != open {
				clear(votes)
			}
		}
	})
}
