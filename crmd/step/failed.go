// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

// FenceFailed is the API call of a lock manager that has lost its peer on a node. It succeeds once a confirmed fencing
// has ended the incarnation that failed. Unlike [Fence], it accepts a fencing that has already happened.
type FenceFailed struct {
	Token  Token
	Node   messaging.NodeID
	Action string // off or reboot
	Tag    string
	// Timeout limits the whole call. With a timeout of 0, the call only checks whether the node has been fenced.
	Timeout time.Duration
	// Ring is the sequence number of the messaging daemon's ring at the time of the call. The controller's own view can be
	// older.
	Ring uint64
	// FailedIn is the sequence number of the ring in which the failure was noticed, or of a later ring.
	FailedIn uint64
}

func (FenceFailed) event() {}

// Caller implements [Call].
func (c FenceFailed) Caller() Token { return c.Token }
