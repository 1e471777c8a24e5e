// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// ErrPill ends the test of a node that has been fenced. A test never replaces a pill.
var ErrPill = errors.New("its mailbox holds a pill")

var (
	errUnanswered = errors.New("the node does not answer: does it watch this disk?")
	errUnkept     = errors.New("the message does not stay in the mailbox")
)

// maxWaits bounds a delivery, in times msgwait: a pill that is taken away is sent again.
const maxWaits = 3

// A Sender delivers one message to one node.
type Sender struct {
	settings Settings
	to       string
	message  Message
	stamp    uint64
	began    time.Duration
	timeouts Timeouts // the longest of any disk
	disks    []delivery
}

type delivery struct {
	fault   error         // nil once a test was answered or a mailbox cleared
	reached time.Duration // when the mailbox was last read
	sent    bool
	// pill is known to have lain in the slot at from since to until.
	pill         Slot
	at           int
	since, until time.Duration
}

// NewSender returns a sender. random must differ from that of any other.
func NewSender(s Settings, to string, m Message, random uint64, now time.Duration) *Sender {
	disks := make([]delivery, len(s.Devices))
	for i := range disks {
		disks[i] = delivery{fault: ErrSilent, reached: now}
	}
	return &Sender{settings: s, to: to, message: m, stamp: random, began: now, disks: disks}
}

// Read takes in a reading and returns what to write to that disk, if anything.
func (s *Sender) Read(r Reading) *Write {
	d, at := &s.disks[r.Disk], r.Find(s.to)
	err := cmp.Or(r.Err, r.Header.Check())
	if err == nil && at < 0 {
		err = fmt.Errorf("%s has no slot: start its stack, or run quorate sbd allocate", s.to)
	}
	if d.fault == nil {
		return nil
	}
	if err != nil {
		d.fault, d.sent = err, false
		return nil
	}
	if r.Header.MsgWait > s.timeouts.MsgWait {
		s.timeouts = r.Header.Timeouts
	}
	if d.reached = r.Ended; !d.lacks(s.message, r, at) {
		return nil
	}
	if d.sent = true; s.message == Clear {
		return r.post(at, Clear, "", 0)
	}
	s.stamp++
	return r.post(at, s.message, s.settings.Node, s.stamp)
}

// lacks notes what the mailbox holds, and reports whether the message has to be written.
func (d *delivery) lacks(m Message, r Reading, at int) bool {
	slot := r.Slots[at]
	d.fault = errUnkept
	switch {
	case slot.Message == Clear && (m == Clear || m == Test && d.sent):
		d.fault = nil
	case m == Test && slot.Message.Pill():
		d.fault, d.sent = ErrPill, false
	case m == Test:
		d.fault = errUnanswered
		return !d.sent
	case m == Clear || !d.sent || !slot.Message.Pill() || slot.stamp == 0:
		return true
	case slot == d.pill && at == d.at:
		d.until = r.Began
	default: // a rival's pill serves as well, and two senders must not undo each other's wait
		d.pill, d.at, d.since, d.until = slot, at, r.Ended, r.Began
	}
	return false
}

// Done reports whether the delivery is over, with an error if it has failed. A pill is
// delivered when its node cannot be running any more, a test when it was answered.
func (s *Sender) Done(now time.Duration) (bool, error) {
	t, need := cmp.Or(s.timeouts, DefaultTimeouts()), Majority(len(s.disks))
	limit := t.MsgWait
	if s.message.Pill() {
		limit *= maxWaits
	}
	var done, reached int
	faults := make([]error, len(s.disks))
	for i, d := range s.disks {
		switch faults[i] = d.fault; {
		case s.heldFrom(d.since) >= need:
			return true, nil
		case d.fault == nil:
			done++
		case errors.Is(d.fault, ErrPill):
		case now < d.reached+t.Watchdog:
			if reached++; errors.Is(d.fault, errUnkept) && now < s.began+limit {
				faults[i] = nil
			}
		case errors.Is(d.fault, errUnkept):
			faults[i] = ErrSilent
		}
	}
	switch {
	case done >= need:
		// A pill that is left on a minority would hold up a clean start.
		return s.message != Clear || reached == 0 || now >= s.began+limit, nil
	case done+reached >= need && now < s.began+limit:
		return false, nil
	}
	return true, fmt.Errorf("%s for %s: %w", s.message, s.to, Describe(s.settings.Devices, faults))
}

// heldFrom counts the disks that have held a pill from a time on for all of msgwait.
func (s *Sender) heldFrom(from time.Duration) (n int) {
	for _, d := range s.disks {
		if d.pill.Used && d.since <= from && d.until >= from+s.timeouts.MsgWait {
			n++
		}
	}
	return n
}
