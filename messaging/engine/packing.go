// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync/atomic"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/compress"
	"github.com/quorate/quorate/messaging/cpg"
)

// compression holds the state for message compression. Senders compress and readers
// decompress in their own goroutines, so the ring is not delayed.
type compression struct {
	packer           atomic.Pointer[compress.Packer] // nil disables compression
	sent, read       packedCounters
	packs, unpacking timing
}

// packedCounters counts compressed messages and their sizes before and after compression.
type packedCounters struct{ messages, original, packed atomic.Uint64 }

func (c *packedCounters) add(original, packed int) {
	c.messages.Add(1)
	c.original.Add(uint64(original))
	c.packed.Add(uint64(packed))
}

// pack returns the body to send, and whether it is compressed.
func (e *Engine) pack(body []byte) (out []byte, packed bool) {
	packer := e.packing.packer.Load()
	if packer == nil {
		return body, false
	}
	began := e.cfg.Clock.Now()
	out = packer.Pack(body)
	if out == nil {
		return body, false
	}
	e.packing.packs.note(e.cfg.Clock.Now() - began)
	e.packing.sent.add(len(body), len(out))
	return out, true
}

// unpackAll decompresses the messages in a list of events. It drops a message that cannot be
// decompressed. Every other member drops that message too.
func (e *Engine) unpackAll(evs []messaging.Event) []messaging.Event {
	out := evs[:0]
	for _, ev := range evs {
		if p, ok := ev.(*cpg.Packed); ok {
			ev = e.unpack(p)
			if ev == nil {
				continue
			}
		}
		out = append(out, ev)
	}
	return out
}

// badBody is the rejection reason for a message that cannot be decompressed. The engine uses it to
// limit the rate of log messages.
const badBody auth.Reason = "bad_body"

func (e *Engine) unpack(p *cpg.Packed) messaging.Event {
	began := e.cfg.Clock.Now()
	body, err := compress.Unpack(p.Body)
	now := e.cfg.Clock.Now()
	if err != nil {
		if e.seen.due(now, refusalKey{reason: badBody}) {
			e.cfg.Log.Error("dropped a message that cannot be decompressed", "node", uint32(p.From.Node), "error", err)
		}
		return nil
	}
	e.packing.unpacking.note(now - began)
	e.packing.read.add(len(body), len(p.Body))
	return &messaging.Message{From: p.From, Body: body, Transitional: p.Transitional}
}

// Next waits for the next event of the group.
func (m *member) Next(ctx context.Context) (messaging.Event, error) {
	evs, err := m.NextBatch(ctx, 1, 0)
	if err != nil {
		return nil, err
	}
	return evs[0], nil
}

// NextBatch waits for an event and then returns a batch of queued events. The batch ends once it
// has count events or has reached size bytes, so its last event may take it past that size.
func (m *member) NextBatch(ctx context.Context, count, size int) ([]messaging.Event, error) {
	return m.e.nextBatch(ctx, m.queue, count, size)
}

func (e *Engine) nextBatch(ctx context.Context, q *eventQueue, count, size int) ([]messaging.Event, error) {
	for {
		evs, err := q.nextBatch(ctx, count, size)
		if err != nil {
			return nil, err
		}
		evs = e.unpackAll(evs)
		if len(evs) > 0 {
			return evs, nil
		}
	}
}
