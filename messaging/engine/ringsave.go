// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import "github.com/quorate/quorate/messaging/totem"

// ringsAhead is how many ring numbers the engine reserves on disk at startup. The value is large enough that the Totem
// state machine does not immediately ask for more numbers. Startup therefore needs only one disk write.
const ringsAhead = 1 << 13

// A ringSave tracks the writing of ring numbers to disk. Writes run one at a time in a
// separate goroutine, so that a slow disk does not stall the ring.
type ringSave struct {
	durable uint64 // the highest number that has been persisted
	writing bool
	wanted  uint64 // the next ring number to save, once the write in progress has finished
}

// reserveRingNumbers reserves a range of ring numbers on disk, and then starts the Totem protocol. It runs in the
// background, so that the engine can answer handshakes during a slow write. The other nodes therefore see at once
// that a restarted daemon is alive.
func (e *Engine) reserveRingNumbers(saved uint64) {
	defer e.wg.Done()
	err := e.cfg.Ring.Save(saved + ringsAhead)
	e.post(func() {
		if err != nil {
			e.fail(err)
			return
		}
		e.ringSave.durable = saved + ringsAhead
		e.step(&totem.Start{SavedRingSeq: saved, Durable: e.ringSave.durable})
	})
}

// persistRingNumber writes a ring number in the background, and notifies the Totem state machine
// when the number is durable.
func (e *Engine) persistRingNumber(seq uint64) {
	s := &e.ringSave
	if seq <= s.durable {
		e.todo = append(e.todo, &totem.Persisted{Seq: s.durable})
		return
	}
	s.wanted = max(s.wanted, seq)
	if s.writing {
		return
	}
	s.writing = true
	seq = s.wanted
	e.wg.Go(func() {
		err := e.cfg.Ring.Save(seq)
		e.post(func() {
			s.writing = false
			if err != nil {
				e.fail(err)
				return
			}
			s.durable = seq
			e.step(&totem.Persisted{Seq: seq})
			if s.wanted > seq {
				e.persistRingNumber(s.wanted)
			}
		})
	})
}
