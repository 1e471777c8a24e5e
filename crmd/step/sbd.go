// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// Vouch tells the executor whether this node may keep running without its SBD disks. The
// result arrives as a [Vouched] event.
type Vouch struct {
	// The Sound field is set if this node is certainly not being fenced. The controller's I/O code passes a true value
	// on to the executor only if the messaging daemon confirms that the node has quorum.
	Sound bool
	// DecidedAt is when the controller's state machine created this action. The code that executes the action must drop
	// the action if too much time has passed since DecidedAt.
	DecidedAt time.Duration
	// Slot is the SBD slot to which fence devices send this node's poison pills.
	Slot string
}

// Vouched is the result of a [Vouch] action.
type Vouched struct {
	Watcher string // the program that watches this node's slots on the SBD disks, or ""
	Err     error
}

func (Vouch) action()  {}
func (Vouched) event() {}
