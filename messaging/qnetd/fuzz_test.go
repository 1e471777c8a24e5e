// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// checkMessages feeds arbitrary messages from three connections to a server. Each
// message in the input starts with a byte that encodes both the client and the elapsed
// time. The message type, a two-byte length and the options follow.
func checkMessages(t testing.TB, data []byte) {
	t.Helper()
	c, now := New(Config{TLS: qnet.TLSSupported}, 0), time.Minute
	for id := Client(1); id <= 3; id++ {
		c.Step(now, &Opened{Client: id, Addr: "192.0.2.1:1"})
	}
	for range 32 {
		if len(data) < 4 {
			break
		}
		from, typ, n := Client(1+data[0]%4), qnet.Type(data[1]%32), min(int(binary.BigEndian.Uint16(data[2:])), len(data)-4)
		now += time.Duration(data[0]/4) * 50 * time.Millisecond
		m, err := qnet.Decode(typ, data[4:4+n])
		data = data[4+n:]
		var ev Event = &Received{Client: from, Message: m, Malformed: err != nil}
		if typ == 31 {
			ev = &Closed{Client: from, Orderly: n == 0}
		}
		as := c.Step(now, ev)
		if len(as) > 32 {
			t.Fatalf("%d actions for one message", len(as))
		}
		for _, a := range as {
			if s, ok := a.(*Send); ok {
				if _, err := s.Message.Encode(); err != nil && n < qnet.MaxMessage/2 {
					t.Fatalf("an answer that cannot be sent: %v", err)
				}
			}
		}
		if at, ok := c.Deadline(); ok && at <= now {
			t.Fatalf("at %v the next step is due at %v", now, at)
		}
	}
}

// messageSeeds returns inputs in which two nodes connect and get a vote.
func messageSeeds(t testing.TB) [][]byte {
	t.Helper()
	var out []byte
	for i := range uint32(2) {
		id, ring := i+1, qnet.Some(qnet.RingID{Node: 1, Seq: 4})
		for _, m := range []*qnet.Message{
			{Type: qnet.Preinit, Cluster: "c"},
			{Type: qnet.Init, NodeID: id, Ring: ring, HeartbeatMs: 2000, TieBreaker: qnet.TieBreaker{Mode: qnet.Lowest}, Algorithm: qnet.Some(qnet.FFSplit)},
			{Type: qnet.NodeList, ListType: qnet.Some(qnet.InitialConfig), Nodes: []qnet.Node{{ID: 1}, {ID: 2}}},
			{Type: qnet.NodeList, ListType: qnet.Some(qnet.Membership), Ring: ring, Nodes: []qnet.Node{{ID: 1}, {ID: 2}}},
			{Type: qnet.VoteInfoReply},
			{Type: qnet.AskForVote},
			{Type: qnet.EchoRequest},
			{Type: qnet.HeuristicsChange, Heuristics: qnet.Fail},
		} {
			m.Seq = qnet.Some(uint32(1))
			b, err := m.Encode()
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, byte(i), byte(m.Type), b[4], b[5])
			out = append(out, b[qnet.HeaderSize:]...)
		}
	}
	return [][]byte{out, append(slices.Clip(out), 0, 31, 0, 0), out[:len(out)/2]}
}

// FuzzReceive checks that a client cannot crash the server, make it send without limit,
// or keep it busy.
func FuzzReceive(f *testing.F) {
	for _, s := range messageSeeds(f) {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data []byte) { checkMessages(t, data) })
}
