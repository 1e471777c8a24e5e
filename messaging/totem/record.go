// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/quorate/quorate/messaging"
)

// The kinds of serialized events. These values are stored in files, so they must never
// be renumbered.
const (
	kindStart          = 1
	kindRecv           = 2
	kindTimer          = 3
	kindSubmit         = 4
	kindSuspectDown    = 5
	kindSuspectCleared = 6
	kindLeave          = 7
	kindSyncDone       = 8
	kindReconfigure    = 9
	kindPersisted      = 10
	kindForceGather    = 11
	kindExclude        = 12
)

// AppendEventHead appends the encoding of ev to b, except for the event's packet or message. It
// returns that data as the second result, which the caller must not modify. The full encoding is
// the first result followed by the second.
func AppendEventHead(b []byte, ev Event) (head, body []byte) {
	a := archive{b: b}
	switch ev := ev.(type) {
	case *Start:
		a.b = append(a.b, kindStart)
		nums(&a, &ev.SavedRingSeq, &ev.Durable)
	case *Recv:
		a.b = append(a.b, kindRecv)
		num(&a, &ev.From)
		body = ev.Packet
	case *Timer:
		a.b = append(a.b, kindTimer)
		num(&a, &ev.ID)
	case *Submit:
		a.b = append(a.b, kindSubmit)
		a.flags(&ev.Sync)
		a.u64(&ev.Flow)
		body = ev.Body
	case *SuspectDown:
		a.b = append(a.b, kindSuspectDown)
		a.list(&ev.Nodes)
	case *Exclude:
		a.b = append(a.b, kindExclude)
		a.list(&ev.Nodes)
	case *SuspectCleared:
		a.b = append(a.b, kindSuspectCleared)
		num(&a, &ev.Node)
	case *Leave:
		a.b = append(a.b, kindLeave)
	case *SyncDone:
		a.b = append(a.b, kindSyncDone)
	case *Reconfigure:
		a.b = append(a.b, kindReconfigure)
		ev.Config.archive(&a)
	case *ForceGather:
		a.b = append(a.b, kindForceGather)
	case *Persisted:
		a.b = append(a.b, kindPersisted)
		num(&a, &ev.Seq)
	}
	return a.b, body
}

// DecodeEvent decodes an event encoded by [AppendEventHead]. It copies packets and bodies.
func DecodeEvent(b []byte) (Event, error) {
	if len(b) == 0 {
		return nil, ErrArchive
	}
	a := archive{b: b[1:], load: true}
	rest := func() []byte {
		r := append([]byte(nil), a.b...)
		a.b = nil
		return r
	}
	var ev Event
	switch b[0] {
	case kindStart:
		e := &Start{}
		nums(&a, &e.SavedRingSeq, &e.Durable)
		ev = e
	case kindRecv:
		e := &Recv{}
		num(&a, &e.From)
		e.Packet = rest()
		ev = e
	case kindTimer:
		e := &Timer{}
		num(&a, &e.ID)
		ev = e
	case kindSubmit:
		e := &Submit{}
		a.flags(&e.Sync)
		a.u64(&e.Flow)
		e.Body = rest()
		ev = e
	case kindSuspectDown:
		e := &SuspectDown{}
		a.list(&e.Nodes)
		ev = e
	case kindExclude:
		e := &Exclude{}
		a.list(&e.Nodes)
		ev = e
	case kindSuspectCleared:
		e := &SuspectCleared{}
		num(&a, &e.Node)
		ev = e
	case kindLeave:
		ev = &Leave{}
	case kindSyncDone:
		ev = &SyncDone{}
	case kindForceGather:
		ev = &ForceGather{}
	case kindReconfigure:
		e := &Reconfigure{}
		e.Config.archive(&a)
		ev = e
	case kindPersisted:
		e := &Persisted{}
		num(&a, &e.Seq)
		ev = e
	default:
		return nil, fmt.Errorf("%w: unknown event kind %d", ErrArchive, b[0])
	}
	if a.err == nil && len(a.b) > 0 {
		a.fail()
	}
	return ev, a.err
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sumEdge is the number of bytes at each end of a packet or message that Sum includes.
const sumEdge = 64

// Sum returns a checksum of the actions that one call of Step returned. The checksum is used to compare a replay
// with the recorded run.
//
// For speed, Sum skips the middle of a long packet or message, and hashes only the length and both ends. The
// skipped bytes are unlikely to differ, because Step copies them unchanged from a recorded event. The replay also
// checks them when it compares the full state.
func Sum(actions []Action) (sum uint32) {
	var head [32]byte
	put := func(kind byte, x uint32, y, z uint64, body []byte) {
		head[0] = kind
		binary.LittleEndian.PutUint32(head[1:], x)
		binary.LittleEndian.PutUint64(head[5:], y)
		binary.LittleEndian.PutUint64(head[13:], z)
		binary.LittleEndian.PutUint32(head[21:], uint32(len(body)))
		sum = crc32.Update(sum, castagnoli, head[:25])
		if len(body) > 2*sumEdge {
			sum = crc32.Update(sum, castagnoli, body[:sumEdge])
			body = body[len(body)-sumEdge:]
		}
		sum = crc32.Update(sum, castagnoli, body)
	}
	for _, a := range actions {
		switch a := a.(type) {
		case *Send:
			token := uint64(0)
			if a.Token {
				token = 1
			}
			put(1, uint32(a.To), token, 0, a.Packet)
		case *SetTimer:
			put(2, uint32(a.ID), uint64(a.After), 0, nil)
		case *StopTimer:
			put(3, uint32(a.ID), 0, 0, nil)
		case *PersistRingSeq:
			put(4, 0, a.Seq, 0, nil)
		case *Deliver:
			put(5, uint32(a.From), uint64(a.Ring.Rep), a.Ring.Seq, a.Body)
		case *ConfChange:
			put(6, uint32(a.Kind), uint64(a.Ring.Rep), a.Ring.Seq, nil)
			for _, list := range [][]messaging.NodeID{a.Members, a.Joined, a.Left, a.LeftClean} {
				put(7, 0, uint64(len(list)), 0, nil)
				for _, n := range list {
					put(8, uint32(n), 0, 0, nil)
				}
			}
		case *Notice:
			put(9, 0, 0, 0, []byte(a.String()))
		}
	}
	return sum
}

// EventString describes an event for traces.
func EventString(ev Event) string {
	switch ev := ev.(type) {
	case *Start:
		return fmt.Sprintf("start after ring seq %d", ev.SavedRingSeq)
	case *Recv:
		return fmt.Sprintf("recv from %d %s", ev.From, PacketString(ev.Packet))
	case *Timer:
		return fmt.Sprintf("timer %v", ev.ID)
	case *Submit:
		if ev.Sync {
			return "submit sync " + bodyString(ev.Body)
		}
		return "submit " + bodyString(ev.Body)
	case *SuspectDown:
		return "suspect " + nodes(ev.Nodes)
	case *Exclude:
		return "exclude " + nodes(ev.Nodes)
	case *SuspectCleared:
		return "clear " + nodeName(ev.Node)
	case *Leave:
		return "leave"
	case *SyncDone:
		return "sync done"
	case *ForceGather:
		return "gather by force"
	case *Reconfigure:
		return fmt.Sprintf("reconfigure token %v window %d mtu %d", ev.Config.Token, ev.Config.Window, ev.Config.MTU)
	case *Persisted:
		return fmt.Sprintf("persisted ring seq %d", ev.Seq)
	}
	return fmt.Sprintf("%T", ev)
}
