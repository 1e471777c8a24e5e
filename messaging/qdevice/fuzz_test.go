// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// checkMessages feeds arbitrary server messages to a client. The first byte of the
// input selects the client's configuration. Each message after that consists of the
// elapsed time, the message type, a two-byte length and the encoded options.
func checkMessages(t testing.TB, data []byte) {
	t.Helper()
	if len(data) == 0 {
		return
	}
	c, now := New(Config{
		Node: 1, Cluster: "c", Algorithm: qnet.Algorithm(1 + data[0]%3), TieBreaker: qnet.TieBreaker{Mode: qnet.Lowest}, TLS: qnet.TLS(data[0] / 4 % 3),
		Nodes: []uint32{1, 2}, Connect: 8 * time.Second, Heartbeat: 2 * time.Second, Interval: 30 * time.Second, Checks: Mode(data[0] / 16 % 3),
	}), time.Second
	ring := qnet.RingID{Node: 1, Seq: 4}
	c.Step(now, &Ring{ID: ring, Members: []uint32{1, 2}})
	c.Step(now, &Connected{})
	for data = data[1:]; len(data) >= 4; {
		n := min(int(binary.BigEndian.Uint16(data[2:])), len(data)-4)
		now += time.Duration(data[0]) * 10 * time.Millisecond
		m, err := qnet.Decode(qnet.Type(data[1]%32), data[4:4+n])
		data = data[4+n:]
		as := c.Step(now, &Received{Message: m, Malformed: err != nil})
		for _, a := range as {
			switch a := a.(type) {
			case *Send:
				if _, err := a.Message.Encode(); err != nil {
					t.Fatalf("%s cannot be sent: %v", a.Message.Type, err)
				}
			case *StartTLS:
				c.Step(now, &Secured{})
			case *Check:
				c.Step(now, &Checked{Run: a.Run, Pass: true})
			case *Dial:
				c.Step(now, &Connected{})
			case *Vote:
				if a.Cast && a.Ring != ring {
					t.Fatalf("a vote for %v in ring %v", a.Ring, ring)
				}
			}
		}
		if at, ok := c.Deadline(); ok && at <= now {
			t.Fatalf("at %v the next step is due at %v", now, at)
		}
	}
}

// FuzzReceive checks that messages from a server cannot crash a client or keep the client busy. It also checks
// that votes apply only to the current ring.
func FuzzReceive(f *testing.F) {
	var in []byte
	ring := qnet.Some(qnet.RingID{Node: 1, Seq: 4})
	for _, m := range []*qnet.Message{
		{Type: qnet.PreinitReply, TLS: qnet.Some(qnet.TLSUnsupported)},
		{Type: qnet.InitReply, Error: qnet.Some(qnet.NoError), Algorithms: []uint16{1, 2, 3}, Options: qnet.SupportedOptions()},
		{Type: qnet.NodeListReply, Ring: ring, Vote: qnet.WaitForReply},
		{Type: qnet.VoteInfo, Seq: qnet.Some(uint32(1)), Ring: ring, Vote: qnet.Ack},
		{Type: qnet.EchoReply, Seq: qnet.Some(uint32(6))},
		{Type: qnet.VoteInfo, Seq: qnet.Some(uint32(2)), Ring: ring, Vote: qnet.Nack},
	} {
		b, err := m.Encode()
		if err != nil {
			f.Fatal(err)
		}
		in = append(in, 20, byte(m.Type), b[4], b[5])
		in = append(in, b[qnet.HeaderSize:]...)
	}
	for _, options := range []byte{0, 0x10, 0x25} {
		f.Add(append([]byte{options}, in...))
	}
	f.Fuzz(func(t *testing.T, data []byte) { checkMessages(t, data) })
}
