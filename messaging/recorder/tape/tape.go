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

// Cores holds the state machines of one node. A field is nil if its state machine is not in use.
type Cores struct {
	Ring   *totem.Core `image:"-"` // package totem serializes this field, because reflection is slower
	Groups *cpg.Core   `image:"-"` // serialized separately, before the other state machines
	Votes  *quorum.Core
	Lease  *quorum.Lease
	Links  *link.Core
	Reload *reload.Core
}

// appendState appends the state of all state machines to b. The groups parameter is the state of the process
// groups, which the caller must already have serialized.
func (c *Cores) appendState(b, groups []byte) []byte {
	at := len(b)
	b = c.Ring.AppendState(append(b, 0, 0, 0, 0))
	binary.LittleEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return image.Append(append(b, groups...), *c)
}

func (c *Cores) state() []byte { return c.appendState(nil, image.Append(nil, c.Groups)) }

// restore creates state machines from the output of appendState.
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

// A Tape records the inputs of one node's state machines. It belongs to the goroutine that
// owns those state machines.
type Tape struct {
	rec      *recorder.Recorder
	now      func() time.Duration
	cores    Cores
	groupSum uint32 // checksum of the group core's output since the last ring event
	// This field caches the serialized state of the process groups. It is set to nil whenever that
	// state changes. The cache matters because there may be thousands of groups, and a busy node
	// starts new recording segments often.
	groups []byte
}

// New creates a Tape. If rec is nil, nothing is recorded. The callback "now" must return the time of the event that the
// caller is processing.
func New(rec *recorder.Recorder, now func() time.Duration, ring *totem.Core) *Tape {
	return &Tape{rec: rec, now: now, cores: Cores{Ring: ring}}
}

// Recorder returns the tape's recorder, or nil.
func (t *Tape) Recorder() *recorder.Recorder { return t.rec }

// Dump returns the content of a recording file. If final is true, the file also includes
// the current state of the state machines. Pass true only if that state is consistent.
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

// Step passes an event to the Totem state machine and records the event, even if the state machine
// panics. The returned slice is valid until the next step.
func (t *Tape) Step(now time.Duration, ev totem.Event) (actions []totem.Action) {
	if t.rec == nil {
		return t.cores.Ring.Step(now, ev)
	}
	if t.rec.Due() {
		t.rec.Begin(now, t.appendState)
		t.groupSum = 0
	}
	defer func() {
		head := func(b []byte) ([]byte, []byte) { return totem.AppendEventHead(append(b, ringEvent), ev) }
		t.rec.Event(now, head, totem.Sum(actions)^t.groupSum)
		t.groupSum = 0
	}()
	return t.cores.Ring.Step(now, ev)
}

// Groups wraps a [cpg.Core], the process group state machine. Its inputs are not recorded, because a replay
// derives them from the ring's output. The caller must therefore pass on exactly what the ring delivers, in the
// same order.
type Groups struct {
	*cpg.Core
	t *Tape
}

// Groups adds the process group state machine to the recording.
func (t *Tape) Groups(c *cpg.Core) *Groups {
	t.cores.Groups = c
	return &Groups{c, t}
}

// Deliver calls [cpg.Core.Deliver] and invalidates the cached snapshot of the process groups. The snapshot stays valid
// for an ordinary multicast from a client, because such a message does not change the groups. During a synchronization,
// however, every message invalidates the snapshot.
func (g *Groups) Deliver(from messaging.NodeID, body []byte) []cpg.Action {
	if cpg.KindOf(body) != cpg.KindMcast || g.Syncing() {
		g.t.groups = nil
	}
	return g.addToChecksum(g.Core.Deliver(from, body))
}

// Transitional calls [cpg.Core.Transitional].
func (g *Groups) Transitional(members []messaging.NodeID) {
	g.t.groups = nil
	g.Core.Transitional(members)
}

// Regular calls [cpg.Core.Regular]. It passes nil for the last argument, so this node's synchronization message
// carries no extra data.
func (g *Groups) Regular(ring messaging.RingID, members []messaging.NodeID) []cpg.Action {
	g.t.groups = nil
	return g.addToChecksum(g.Core.Regular(ring, members, nil))
}

func (g *Groups) addToChecksum(as []cpg.Action) []cpg.Action {
	if g.t.rec != nil {
		g.t.groupSum = sumGroups(g.t.groupSum, as)
	}
	return as
}

// sumGroups adds the actions of the process group state machine to a checksum. It runs for
// every message that is delivered to a client, so it must be fast. It therefore skips
// message bodies, which the ring's checksum already covers.
func sumGroups(sum uint32, as []cpg.Action) uint32 {
	const prime = 16777619 // the 32-bit FNV prime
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

// sumOf returns a checksum of any value. The checksum of nil is 0.
func sumOf(v any) uint32 {
	b := image.Append(make([]byte, 0, 128), v)
	if len(b) == 1 {
		return uint32(b[0])
	}
	return crc32.ChecksumIEEE(b)
}
