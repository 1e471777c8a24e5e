// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// ErrPill means that a test message was not sent, because the node's mailbox holds a poison pill. A
// test message never overwrites a poison pill.
var ErrPill = errors.New("cannot send a test message, because the node has been fenced and its mailbox still holds the " +
	"poison pill")

var (
	errUnanswered  = errors.New("the node does not answer; check that it monitors this SBD disk")
	errOverwritten = errors.New("another writer keeps overwriting the message in the node's mailbox")
)

// maxMsgWaits limits the duration of a delivery, in multiples of msgwait. A delivery can take longer than one msgwait:
// if the poison pill disappears from the mailbox, the sender writes the pill again and restarts its wait.
const maxMsgWaits = 3

// A Sender delivers one message to one node.
type Sender struct {
	settings Settings
	to       string
	message  Message
	stamp    uint64
	began    time.Duration
	timeouts Timeouts // the timeouts of the disk that has the longest msgwait
	disks    []delivery
}

type delivery struct {
	fault    error         // why delivery is incomplete; nil once a test or clear message has succeeded
	lastRead time.Duration // when the mailbox was last read
	hasSlot  bool          // the mailbox was found when the disk was last read
	sent     bool
	// The fields below describe the poison pill on this disk. They hold the pill's content and the index of its slot.
	// The pill was seen on every read of the disk between the times "since" and "until".
	pill         Slot
	slotIndex    int
	since, until time.Duration
}

// NewSender returns a Sender for one message. The caller must pass a different random number to each Sender. The
// number is stored on the disks with the message, in order to distinguish messages that are otherwise identical.
func NewSender(s Settings, to string, m Message, random uint64, now time.Duration) *Sender {
	disks := make([]delivery, len(s.Devices))
	for i := range disks {
		disks[i] = delivery{fault: ErrSilent, lastRead: now}
	}
	return &Sender{settings: s, to: to, message: m, stamp: random, began: now, disks: disks}
}

// Read processes the result of reading a disk. It returns the data to write to that disk,
// or nil.
func (s *Sender) Read(r Reading) *Write {
	d, at := &s.disks[r.Disk], r.Find(s.to)
	err := cmp.Or(r.Err, r.Header.Check())
	if err == nil && at < 0 {
		err = fmt.Errorf("%s has no slot: start the cluster on that node; if its host name differs from its node name, "+
			"first set SBD_OPTS=\"-n %[1]s\" there", s.to)
	}
	if d.fault == nil {
		return nil
	}
	if d.hasSlot = err == nil; !d.hasSlot {
		d.fault, d.sent = err, false
		return nil
	}
	if r.Header.MsgWait > s.timeouts.MsgWait {
		s.timeouts = r.Header.Timeouts
	}
	d.lastRead = r.Ended
	// Do not write a poison pill until the target's mailbox has been found on a majority of
	// the disks. With fewer disks, the fencing cannot succeed, yet each attempt would reset
	// the target or keep it from starting.
	if !d.needsWrite(s.message, r, at) || s.message.Pill() && !s.reachesMajority() {
		return nil
	}
	d.sent = true
	if s.message == Clear {
		return r.messageWrite(at, Clear, "", 0)
	}
	s.stamp++
	return r.messageWrite(at, s.message, s.settings.Node, s.stamp)
}

// reachesMajority reports whether the target's mailbox has been found on a majority of the disks.
func (s *Sender) reachesMajority() bool {
	found := 0
	for _, d := range s.disks {
		if d.hasSlot {
			found++
		}
	}
	return found >= Majority(len(s.disks))
}

// needsWrite records the content of the mailbox and reports whether the message must be
// written.
func (d *delivery) needsWrite(m Message, r Reading, at int) bool {
	slot := r.Slots[at]
	d.fault = errOverwritten
	switch {
	case slot.Message == Clear && (m == Clear || m == Test && d.sent):
		d.fault = nil
	case m == Test && slot.Message.Pill():
		d.fault, d.sent = ErrPill, false
	case m == Test:
		d.fault = errUnanswered
		return !d.sent
	case m == Clear || !d.sent || !slot.Message.Pill() || slot.stamp == 0 || slot.isMisdirected():
		return true
	case slot == d.pill && at == d.slotIndex:
		d.until = r.Began
	// The poison pill might come from another sender. Accept the pill anyway, because overwriting it would force the
	// other sender to restart its wait.
	default:
		d.pill, d.slotIndex, d.since, d.until = slot, at, r.Ended, r.Began
	}
	return false
}

// Done reports whether the delivery has finished, and returns an error if it failed. A
// poison pill counts as delivered once the target node can no longer be running. A test
// message counts as delivered once the target node has answered it.
func (s *Sender) Done(now time.Duration) (bool, error) {
	t, need := cmp.Or(s.timeouts, DefaultTimeouts()), Majority(len(s.disks))
	limit := t.MsgWait
	if s.message.Pill() {
		limit *= maxMsgWaits
	}
	var done, reached int
	faults := make([]error, len(s.disks))
	for i, d := range s.disks {
		faults[i] = d.fault
		switch {
		case s.countDisksHoldingPill(d.since) >= need:
			return true, nil
		case d.fault == nil:
			done++
		case errors.Is(d.fault, ErrPill):
		case now < d.lastRead+t.Watchdog:
			reached++
			if errors.Is(d.fault, errOverwritten) && now < s.began+limit {
				faults[i] = nil
			}
		case errors.Is(d.fault, errOverwritten):
			faults[i] = ErrSilent
		}
	}
	switch {
	case done >= need:
		// When clearing a mailbox, wait for all reachable disks, not only for a majority. With
		// SBD_STARTMODE=clean, a poison pill left on a disk could keep the node from starting.
		return s.message != Clear || reached == 0 || now >= s.began+limit, nil
	case done+reached >= need && now < s.began+limit:
		return false, nil
	}
	return true, fmt.Errorf("%s for %s: %w", s.message, s.to, Describe(s.settings.Devices, faults))
}

// countDisksHoldingPill counts the disks that held a poison pill for the whole msgwait period that
// begins at the given time.
func (s *Sender) countDisksHoldingPill(from time.Duration) (n int) {
	for _, d := range s.disks {
		if d.pill.Used && d.since <= from && d.until >= from+s.timeouts.MsgWait {
			n++
		}
	}
	return n
}
