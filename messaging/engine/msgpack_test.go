// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"testing"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/reload"
)

// seeds returns one valid message of each type.
func seeds(t testing.TB) (out [][]byte) {
	for _, v := range []any{
		&syncPayload{Info: quorum.Info{Votes: 1, Expected: 3, Flags: 1}, ConfVersion: 7, Name: "node1"},
		&syncPayload{Stamp: reload.Stamp{Number: 3, Digest: []byte("digest")}},
		&operation{Op: opVotes, Node: 3, Value: 2, Ask: 9},
		&operation{Op: opInfo, Info: &quorum.Info{Votes: 1, Epoch: 8}},
		&syncPayload{Info: quorum.Info{Memory: &quorum.Memory{Rule: quorum.Rule{Expected: 3, Tie: 1}, Informed: true}}},
		&operation{Op: opPropose, Rule: &quorum.Rule{Expected: 2, Voters: map[messaging.NodeID]uint32{1: 1, 2: 1}}},
		&operation{Op: opReload, Reload: &reload.Message{
			Kind: reload.Vote, Round: reload.Round{Origin: 1, Count: 2, Rep: 1, Seq: 8},
			Digest: []byte("digest"), Faults: []string{"line 3"}, Text: []byte("text"),
		}},
	} {
		b, err := encodeMsgpack(v)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, b)
	}
	return out
}

// FuzzMsgpack decodes arbitrary sync and service messages.
func FuzzMsgpack(f *testing.F) {
	for _, b := range seeds(f) {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) { checkDecode(t, b) })
}

func checkDecode(t testing.TB, b []byte) {
	t.Helper()
	var x syncPayload
	if decodeMsgpack(b, &x) == nil {
		if _, err := encodeMsgpack(&x); err != nil {
			t.Errorf("what was decoded cannot be encoded: %v", err)
		}
		if len(x.Name) > len(b) {
			t.Errorf("a name of %d bytes out of %d", len(x.Name), len(b))
		}
	}
	var op operation
	if decodeMsgpack(b, &op) == nil {
		if _, err := encodeMsgpack(&op); err != nil {
			t.Errorf("what was decoded cannot be encoded: %v", err)
		}
	}
}
