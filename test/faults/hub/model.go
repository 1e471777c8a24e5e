// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hub

import (
	"math/rand/v2"
	"slices"
	"time"
)

// A Port identifies a port of the switch.
type Port int

// A Pair identifies the traffic from one port to another. The reverse direction is a different
// Pair.
type Pair struct{ From, To Port }

// Faults describes the faults to inject into the traffic from one port to another. The zero value
// forwards every frame immediately.
type Faults struct {
	// Cut drops all frames.
	Cut bool
	// The fields Loss, Duplicate, Corrupt and Truncate are probabilities between 0 and 1.
	// A corrupted or truncated UDP packet keeps valid headers, so the receiver's kernel
	// still accepts it.
	Loss, Duplicate, Corrupt, Truncate float64
	// Each frame is delayed by Delay plus a random time of up to Jitter. Frames can
	// overtake each other unless Ordered is set.
	Delay, Jitter time.Duration
	Ordered       bool
	// Reorder is the probability that a frame gets an extra delay. The Late field sets the length
	// of that delay.
	Reorder float64
	Late    time.Duration
	// IP packets larger than MTU are dropped silently. Zero means no limit.
	MTU int
	// Rate limits the bandwidth in bytes per second. Zero means no limit. Up to Queue
	// bytes are buffered, and further frames are dropped.
	Rate, Queue int
	// The fields Down and Up make the link flap if both are set. The link then alternates between
	// outages and working periods: Down is the length of an outage, and Up is the length of a
	// working period. The first outage starts at time zero on the model's clock.
	Down, Up time.Duration
}

// A Fate is the outcome of forwarding a frame to one port, such as "carried" or "lost".
type Fate string

// The possible outcomes.
const (
	Carried   Fate = "carried"
	Lost      Fate = "lost"
	IsCut     Fate = "cut"
	TooLarge  Fate = "too large"
	QueueFull Fate = "queue full"
	Corrupted Fate = "corrupted"
	Truncated Fate = "truncated"
	Doubled   Fate = "doubled"
)

// A Delivery is a frame and the time at which it is due.
type Delivery struct {
	At    time.Duration
	To    Port
	Frame []byte
}

// A Model decides what happens to each frame. It is not safe for concurrent use.
type Model struct {
	seed  uint64
	pairs map[Pair]*direction
}

type direction struct {
	faults Faults
	rand   *rand.Rand
	free   time.Duration // when the rate limit allows the next frame
	last   time.Duration // when the previous frame is due; used for Ordered
}

// NewModel returns a model without faults.
func NewModel(seed uint64) *Model { return &Model{seed: seed, pairs: map[Pair]*direction{}} }

func (m *Model) direction(p Pair) *direction {
	d := m.pairs[p]
	if d == nil {
		d = &direction{rand: rand.New(rand.NewPCG(m.seed, uint64(p.From)<<32|uint64(p.To)))}
		m.pairs[p] = d
	}
	return d
}

// Set replaces the faults that affect frames from one port to another.
func (m *Model) Set(p Pair, f Faults) { m.direction(p).faults = f }

// Faults returns the faults that affect frames from one port to another.
func (m *Model) Faults(p Pair) Faults { return m.direction(p).faults }

// Step processes a frame that was sent at the given time. It returns the resulting
// deliveries and the frame's outcome. It never modifies the original frame; corrupted and
// truncated frames are copies.
func (m *Model) Step(now time.Duration, p Pair, frame []byte) ([]Delivery, Fate) {
	d := m.direction(p)
	f := &d.faults
	if lost, outcome := d.lost(now, frame); lost {
		return nil, outcome
	}
	outcome := Carried
	if d.chance(f.Corrupt) {
		if changed := corrupt(frame, d.rand); changed != nil {
			frame, outcome = changed, Corrupted
		}
	}
	if d.chance(f.Truncate) {
		if changed := truncate(frame, d.rand); changed != nil {
			frame, outcome = changed, Truncated
		}
	}
	at := now
	if f.Rate > 0 {
		d.free = max(d.free, now)
		waiting := int(int64(d.free-now) * int64(f.Rate) / int64(time.Second))
		if waiting+len(frame) > max(f.Queue, len(frame)) {
			return nil, QueueFull
		}
		d.free += time.Duration(int64(len(frame)) * int64(time.Second) / int64(f.Rate))
		at = d.free
	}
	out := []Delivery{{At: d.due(at), To: p.To, Frame: frame}}
	if d.chance(f.Duplicate) {
		out = append(out, Delivery{At: d.due(at), To: p.To, Frame: slices.Clone(frame)})
		if outcome == Carried {
			outcome = Doubled
		}
	}
	return out, outcome
}

func (d *direction) lost(now time.Duration, frame []byte) (bool, Fate) {
	f := &d.faults
	switch {
	case f.Cut, f.Down > 0 && f.Up > 0 && now%(f.Down+f.Up) < f.Down:
		return true, IsCut
	case d.chance(f.Loss):
		return true, Lost
	case f.MTU > 0 && len(frame)-etherHeader > f.MTU:
		return true, TooLarge
	}
	return false, ""
}

// chance returns true with the given probability. For a probability of zero, it
// draws no random number. A disabled fault therefore does not change the random sequence
// of the other faults.
func (d *direction) chance(share float64) bool { return share > 0 && d.rand.Float64() < share }

func (d *direction) due(at time.Duration) time.Duration {
	f := &d.faults
	at += f.Delay
	if f.Jitter > 0 {
		at += time.Duration(d.rand.Int64N(int64(f.Jitter)))
	}
	if d.chance(f.Reorder) {
		at += f.Late
	}
	if f.Ordered {
		at = max(at, d.last)
		d.last = at
	}
	return at
}
