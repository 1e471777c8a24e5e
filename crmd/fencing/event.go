// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// The states of an operation in the history.
const (
	StatePending = "pending"
	StateSuccess = "success"
	StateFailed  = "failed"
)

// An Event is one entry of the fencing history. It does not prove that its target is down now; only the roll call knows that.
type Event struct {
	ID, Target, Action, Device, Client, Origin, Delegate, State, Why string
	Completed                                                        time.Time
	// Abandoned is set if the operation failed because nobody continued it, and not because of a device. Joined is set if
	// the request shares the operation of an earlier request.
	Abandoned, Joined bool
	// Cause is the [Cause] of a failure: TimedOut, NoDevice, Withdrawn or none.
	Cause string
	// Covers is set on a success. A program on the target that was lost in this ring or an earlier one has ended, or has lost
	// its disks.
	Covers uint64
}

// Withdrawn reports whether the operation ended because the reason for it no longer held.
func (e Event) Withdrawn() bool { return e.Cause == string(Withdrawn) }

// Manual reports whether the event is an administrator's confirmation that a node is down.
// Such an event has the device name "manual_ack". A real fence device could have that name
// too, so the method also checks the field Delegate, which holds a node name if a real device
// has run.
func (e Event) Manual() bool {
	return e.Device == "manual_ack" && (e.Delegate == "" || e.Delegate == "a human")
}

// compareRecords orders two records of one operation by their authority. Two partitions can end an operation differently.
func compareRecords(a, b Event) int {
	rank := func(e Event) int {
		if e.Abandoned {
			return 1
		}
		return 2 * slices.Index([]string{StatePending, StateFailed, StateSuccess}, e.State)
	}
	return cmp.Or(rank(a)-rank(b), a.Completed.Compare(b.Completed), strings.Compare(a.Delegate+a.Why, b.Delegate+b.Why))
}
