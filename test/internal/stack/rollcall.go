// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"encoding/json"
	"fmt"
	"syscall"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/queue"
)

// A holdStore is the set of holds that an executor has stored. As on tmpfs, a hold needs no free space.
type holdStore map[hold.Hold]bool

// Add implements [journal.HoldStore].
func (s holdStore) Add(h hold.Hold) error {
	s[h] = true
	return nil
}

// Remove implements [journal.HoldStore].
func (s holdStore) Remove(h hold.Hold) error {
	delete(s, h)
	return nil
}

// encode returns the content of a file that stores v.
func encode(v any) []byte {
	data, err := json.Marshal(v)
	must(err)
	return data
}

// decode reads a file into v, unless the file is empty.
func decode(data []byte, v any) {
	if len(data) > 0 {
		must(json.Unmarshal(data, v))
	}
}

// actOnRollCall executes the actions of the roll call, and reports whether a is one of them.
func (c *controller) actOnRollCall(a step.Action) bool {
	switch a := a.(type) {
	case step.SaveMemory:
		c.m.memory = nil
		if !c.m.journal.full() {
			c.m.memory = encode(a.Memory)
		}
	case step.SaveTerms:
		c.saveTerms(a)
	case step.Seal:
		c.seal(a)
	case step.Pin:
		c.pin(a)
	default:
		return false
	}
	return true
}

// saveTerms writes the terms. The controller may die before the write, or between the write and its confirmation.
func (c *controller) saveTerms(a step.SaveTerms) {
	data := encode(a.File)
	c.after(c.w.randomBetween(time.Millisecond, 8*time.Millisecond), func() {
		if c.m.disk.fullUntil > c.w.now {
			c.deliver(answerStream, step.TermsSaved{Err: syscall.ENOSPC})
			return
		}
		c.m.disk.terms = data
		c.deliver(answerStream, step.TermsSaved{})
	})
}

// seal makes one attempt to seal an executor. If that fails, the watch has ended too.
func (c *controller) seal(a step.Seal) {
	if e := c.executorOf(a.On); e != nil {
		c.call(e.process, func(answer func(func())) {
			e.seals++
			e.apply(e.core.Seal(hold.Seal(fmt.Sprintf("%s/%d", e.boot, e.seals)), a.Tag))
			answer(func() {})
		}, func() {})
	}
}

func (c *controller) pin(a step.Pin) {
	c.enqueue(jobKey{a.On, a.Resource}, func(e *executor) (step.Event, error) {
		if e == nil {
			return step.Accepted{Token: a.Token, Err: errUnavailable}, nil
		}
		err := e.submit(hold.OfPin(a.Resource, a.Source), func() ([]queue.Output, error) {
			return e.core.Pin(a.Permit, a.Resource, a.Source)
		})
		return step.Accepted{Token: a.Token, Err: err}, err
	})
}

// ringTimeouts returns the timeouts that the messaging daemons report.
func (c *config) ringTimeouts() step.RingTimeouts {
	timeouts := step.RingTimeouts{Token: c.token, Consensus: c.token * 6 / 5}
	if c.hasArbiter() {
		timeouts.Hold = arbiterFailover
	}
	return timeouts
}

// initialTerms returns the terms file that a node has when the scenario begins. A node that is unplugged at that time is
// listed in the CIB, so it has been in the cluster before, and has told the other nodes about its watchdog.
func (c *config) initialTerms(node string) []byte {
	unplugged := c.line.text("unplugged", "")
	if c.fencing != "watchdog" || unplugged == "" {
		return nil
	}
	type terms struct{ Watchdog, Lease time.Duration }
	t := c.ringTimeouts()
	promised := terms{Watchdog: 10 * time.Second, Lease: t.Token + 2*t.Consensus + t.Hold + time.Second}
	heard, told := map[string]terms{}, map[string]terms{}
	for i := 1; i <= c.nodes; i++ {
		switch other := fmt.Sprint("node", i); {
		case other == node:
		case other == unplugged:
			heard[other] = promised
		case node == unplugged:
			told[other] = promised
		}
	}
	return encode(map[string]map[string]terms{"Heard": heard, "Told": told})
}
