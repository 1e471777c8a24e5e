// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tape

import (
	"encoding/binary"
	"hash/crc32"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/image"
	"github.com/quorate/quorate/messaging/reload"
	"github.com/quorate/quorate/messaging/totem"
)

// Cores are the cores of one node. Those that it does not have are nil.
type Cores struct {
	Ring   *totem.Core `image:"-"` // it has a faster form of its own
	Groups *cpg.Core   `image:"-"` // stands before the others
	Votes  *quorum.Core
	Lease  *quorum.Lease
	Links  *link.Core
	Reload *reload.Core
}

// appendState adds the whole state of all cores to b; groups is that of the groups.
func (c *Cores) appendState(b, groups []byte) []byte {
	at := len(b)
	b = c.Ring.AppendState(append(b, 0, 0, 0, 0))
	binary.LittleEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return image.Append(append(b, groups...), *c)
}

func (c *Cores) state() []byte { return c.appendState(nil, image.Append(nil, c.Groups)) }

// restore makes cores of what appendState wrote.
func restore(b []byte) (c Cores, err error) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) {
		return c, totem.ErrArchive
	}
	ring, others := b[4:4+binary.LittleEndian.Uint32(b)], b[4+binary.LittleEndian.Uint32(b):]
	if c.Ring, err = totem.Restore(ring); err != nil {
		return c, err
	}
	if others, err = image.Load(others, &c.Groups); err != nil {
		return c, err
	}
	if others, err = image.Load(others, &c); err == nil && len(others) > 0 {
		err = image.ErrImage
	}
	return c, err
}

// A Tape records the cores of one node. It belongs to the goroutine that owns them.
type Tape struct {
	rec   *recorder.Recorder
	now   func() time.Duration
	cores Cores
	heard uint32 // what the groups answered since the ring's last event, as a checksum
	// groups is their state, nil when it has changed: there may be thousands of
	// groups, and under load a segment is full in no time.
	groups []byte
}

// New makes a tape; a nil recorder records nothing. now gives the time of what the
// shell does at present.
func New(rec *recorder.Recorder, now func() time.Duration, ring *totem.Core) *Tape {
	return &Tape{rec: rec, now: now, cores: Cores{Ring: ring}}
}

// Recorder is what the tape records with, or nil.
func (t *Tape) Recorder() *recorder.Recorder { return t.rec }

// Dump gives the bytes of a file. final tells that the cores' state can be trusted
// and belongs into it.
func (t *Tape) Dump(h recorder.Header, final bool) []byte {
	h.Cores, h.Layout = coresName, layout()
	if !final {
		return t.rec.Dump(h, nil)
	}
	return t.rec.Dump(h, t.appendState(nil))
}

func (t *Tape) appendState(b []byte) []byte {
	if t.groups == nil {
		t.groups = image.Append(nil, t.cores.Groups)
	}
	return t.cores.appendState(b, t.groups)
}

// Step lets the ring take an event and records it, also one in whose step it
// panics. The slice that it returns is valid until the next step.
func (t *Tape) Step(now time.Duration, ev totem.Event) (actions []totem.Action) {
	if t.rec == nil {
		return t.cores.Ring.Step(now, ev)
	}
	if t.rec.Due() {
		t.rec.Begin(now, t.appendState)
		t.heard = 0
	}
	defer func() {
		head := func(b []byte) ([]byte, []byte) { return totem.AppendEventHead(append(b, ringEvent), ev) }
		t.rec.Event(now, head, totem.Sum(actions)^t.heard)
		t.heard = 0
	}()
	return t.cores.Ring.Step(now, ev)
}

// Groups are the process groups. They are to be fed with all that the ring
// delivers, in its order, and with nothing else.
type Groups struct {
	*cpg.Core
	t *Tape
}

// Groups adds the core of the groups.
func (t *Tape) Groups(c *cpg.Core) *Groups {
	t.cores.Groups = c
	return &Groups{c, t}
}

// Deliver takes one ordered message. Those of clients change nothing, unless they
// come where they must not.
func (g *Groups) Deliver(from messaging.NodeID, body []byte) []cpg.Action {
	if cpg.KindOf(body) != cpg.KindMcast || g.Syncing() {
		g.t.groups = nil
	}
	return g.answered(g.Core.Deliver(from, body))
}

// Transitional notes which members come along to the next ring.
func (g *Groups) Transitional(members []messaging.NodeID) {
	g.t.groups = nil
	g.Core.Transitional(members)
}

// Regular begins a round.
func (g *Groups) Regular(ring messaging.RingID, members []messaging.NodeID) []cpg.Action {
	g.t.groups = nil
	return g.answered(g.Core.Regular(ring, members, nil))
}

func (g *Groups) answered(as []cpg.Action) []cpg.Action {
	if g.t.rec != nil {
		g.t.heard = sumGroups(g.t.heard, as)
	}
	return as
}

// sumGroups goes on with a checksum of what the groups answer. It is taken of every
// message that a client gets, so it is cheap for these: their contents are in the
// checksum of what the ring delivered.
func sumGroups(sum uint32, as []cpg.Action) uint32 {
	const prime = 16777619 // FNV's
	for _, a := range as {
		if d, ok := a.(*cpg.Deliver); ok {
			m, ok := d.Event.(*messaging.Message)
			if p, packed := d.Event.(*cpg.Packed); packed {
				m, ok = p.Message, true
			}
			if ok {
				for _, x := range [...]uint32{uint32(d.Client), uint32(m.From.Node), uint32(m.From.Client), uint32(len(m.Body))} {
					sum = (sum ^ x) * prime
				}
				continue
			}
		}
		sum = (sum ^ sumOf(a)) * prime
	}
	return sum
}

// sumOf is a checksum of anything; of nothing it is 0.
func sumOf(v any) uint32 {
	b := image.Append(nil, v)
	if len(b) == 1 {
		return uint32(b[0])
	}
	return crc32.ChecksumIEEE(b)
}
