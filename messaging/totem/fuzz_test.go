// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"bytes"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// A snapshot is a starting point for fuzzing. It holds a serialized Core that has just entered a new protocol state,
// such as Gather. It also holds the packets that the node received next, encoded as fuzz input.
type snapshot struct {
	state []byte
	at    time.Duration
	next  []byte
}

// maxNext limits the size of snapshot.next, in bytes.
const maxNext = 400

// takeSnapshots runs a three-node ring and takes snapshots of one node. The run
// includes the formation of the ring, lost messages, and a member that crashes and
// restarts.
func takeSnapshots(t testing.TB) (out []snapshot) {
	t.Helper()
	s := newScript(3, func(c *Config) { c.MTU = minMTU })
	s.show = nil
	last := numStates
	recv := s.net.Recv
	s.net.Recv = func(from, to int, packet []byte) {
		if to == 1 {
			if now := s.cores[1].State(); now != last {
				last = now
				out = append(out, snapshot{state: s.cores[1].AppendState(nil), at: s.w.Now()})
			}
			if m := &out[len(out)-1]; len(packet) < 256 && len(m.next) < maxNext {
				m.next = append(append(m.next, playPacket, byte(from+1), byte(len(packet))), packet...)
			}
		}
		recv(from, to, packet)
	}
	for i := range s.cores {
		s.start(i, 0)
	}
	s.w.Run(time.Second, nil)
	s.drops = []*dropRule{{typ: "mcast", to: 2, count: 2}}
	for i := range 6 {
		s.step(i%3, &Submit{Body: bytes.Repeat([]byte{byte(i)}, 60*i)})
	}
	last = numStates
	s.w.Run(s.w.Now()+3*time.Millisecond, nil)
	s.hosts[2].Crash()
	s.w.Run(s.w.Now()+5*time.Second, nil)
	s.start(2, s.disks[2])
	s.w.Run(s.w.Now()+time.Second, nil)
	if len(out) < 8 || s.cores[1].State() != Operational {
		t.Fatalf("%d moments, the last in state %v", len(out), s.cores[1].State())
	}
	return out
}

const numStates = Recovery + 1

// Event kinds in a fuzz input. The low four bits of an event's first byte are the kind,
// and the high four bits are the time since the previous event, in units of 10 ms. The
// second byte is the sender or timer, and the third is the length of the data that
// follows.
const (
	playPacket = iota // a packet of any ring
	playOwn           // a packet of the current ring
	playTimer
	playSubmit
	playSuspect
	playCleared
	playSynced
	playPersisted
	numPlays
)

// decodeFuzzEvent decodes one event of a fuzz input.
func decodeFuzzEvent(c *Core, what, who byte, text []byte) Event {
	switch what & 0x0f % numPlays {
	case playTimer:
		return &Timer{ID: TimerID(who)}
	case playSubmit:
		return &Submit{Body: text, Sync: who&1 != 0}
	case playSuspect:
		return &SuspectDown{Nodes: []messaging.NodeID{messaging.NodeID(who)}}
	case playCleared:
		return &SuspectCleared{Node: messaging.NodeID(who)}
	case playSynced:
		return &SyncDone{}
	case playPersisted:
		return &Persisted{Seq: c.reserved}
	case playOwn:
		own := wire.HoldCancel{Ring: c.ring}.Append(nil)
		copy(text, own[:1])
		if len(text) >= len(own) && text[1] != byte(wire.TypeJoin) {
			copy(text[4:], own[4:])
		}
	}
	return &Recv{From: messaging.NodeID(who), Packet: limitSeq(text)}
}

// limitSeq reduces the sequence number in a message or token to less than 256. A
// larger number would make the receiver allocate thousands of slots, which would make the
// fuzz target a hundred times slower.
func limitSeq(packet []byte) []byte {
	at := 0
	if len(packet) > 2 {
		switch wire.Type(packet[1]) {
		case wire.TypeMcast:
			at = 16
			limitSeq(packet[min(wire.McastOverhead, len(packet)):]) // a wrapped old-ring packet
		case wire.TypeToken:
			at = 24
		}
	}
	if at > 0 && len(packet) >= at+8 {
		clear(packet[at+1 : at+8])
	}
	return packet
}

// maxPlayed is the maximum number of events in one fuzz input.
const maxPlayed = 32

// checkEvents restores a snapshot and feeds it arbitrary events. The state machine
// must not panic, loop or grow without limit, and its final state must be serializable.
func checkEvents(t testing.TB, from []snapshot, data []byte) {
	t.Helper()
	if len(data) == 0 {
		return
	}
	m := from[int(data[0])%len(from)]
	c, err := Restore(m.state)
	if err != nil {
		t.Fatal(err)
	}
	now, data := m.at, bytes.Clone(data[1:]) // the core keeps packets
	for range maxPlayed {
		if len(data) < 3 {
			break
		}
		what, who, n := data[0], data[1], min(int(data[2]), len(data)-3)
		now += time.Duration(what>>4) * 10 * time.Millisecond
		checkBounded(t, c, c.Step(now, decodeFuzzEvent(c, what, who, data[3:3+n:3+n])))
		data = data[3+n:]
	}
	for id := range numTimers {
		now += 5 * time.Second
		checkBounded(t, c, c.Step(now, &Timer{ID: id}))
	}
	state := c.AppendState(nil)
	again, err := Restore(state)
	if err != nil {
		t.Fatalf("cannot restore a reachable state: %v", err)
	}
	if !bytes.Equal(again.AppendState(nil), state) {
		t.Fatal("the restored state differs from the original")
	}
}

func checkBounded(t testing.TB, c *Core, acts []Action) {
	if len(acts) > 4*maxUnreleased {
		t.Fatalf("%d actions", len(acts))
	}
	if len(c.cur.slots) > maxUnreleased || len(c.proc) > MaxNodes || c.Stats().Unreleased > maxUnreleased {
		t.Fatalf("unbounded growth: %d slots, %d nodes", len(c.cur.slots), len(c.proc))
	}
	if len(c.assemblies) > len(c.memb) {
		t.Fatalf("%d reassembly buffers on a ring of %d nodes", len(c.assemblies), len(c.memb))
	}
}

// snapshotSeeds returns one seed input for each snapshot. The input contains the packets that the node received
// after the snapshot was taken.
func snapshotSeeds(from []snapshot) (out [][]byte) {
	for i, m := range from {
		out = append(out, append([]byte{byte(i)}, m.next...))
	}
	return out
}

// FuzzCore feeds genuine, mutated and random events to a node that is on a ring or is
// joining one.
func FuzzCore(f *testing.F) {
	from := takeSnapshots(f)
	for _, s := range snapshotSeeds(from) {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data []byte) { checkEvents(t, from, data) })
}
