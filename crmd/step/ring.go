// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// RingTimeouts reports the timeouts that the ring is configured with, at startup and after
// each change. Safety timeouts are derived from these values, because a constant that suits
// the default ring is too short for a ring that tolerates long pauses.
type RingTimeouts struct {
	// Token is how long a node waits for the token before it starts to form a new ring.
	Token time.Duration
	// Consensus is how long a node waits for the others to agree on a new ring before it
	// excludes those that have not answered.
	Consensus time.Duration
	// The Hold field is how long a new ring may pause the delivery of messages. The ring pauses while it waits for the
	// quorum device, or for the quorum leases of lost nodes to expire.
	Hold time.Duration
}

func (RingTimeouts) event() {}

// These are the default timeouts of a three-node ring.
const (
	defaultToken     = 900 * time.Millisecond
	defaultConsensus = defaultToken * 6 / 5
)

// Reform returns how long the surviving nodes might need after a fault before they deliver messages again. The
// result covers the loss of the token, the wait for quorum, and two attempts to reach consensus. Two attempts are
// counted because a one-way link or a second fault can make the first attempt fail. If t is the zero value, Reform
// uses the default timeouts.
func (t RingTimeouts) Reform() time.Duration {
	if t.Token == 0 {
		return defaultToken + 2*defaultConsensus
	}
	return t.Token + 2*t.Consensus + t.Hold
}

// NodeList reports the order of the nodes in corosync.conf, at startup and after each change.
type NodeList struct {
	// Positions maps the name and the addresses of each node to the index of its entry.
	Positions map[string]int
}

func (NodeList) event() {}
