// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import "time"

// RingTimeouts is an event that reports the ring's configured timeouts. It occurs at startup and whenever the
// timeouts change. The controller derives its own safety timeouts from these values. Fixed safety timeouts would
// be too short if the ring were configured to tolerate long pauses.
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

// The Reform method returns how long the surviving nodes might need to form a new ring and deliver messages again
// after a fault. The result is the sum of the token timeout, the wait for quorum, and two consensus timeouts. The
// second consensus timeout is included because a one-way link or another fault can make the first consensus round
// fail. If t is the zero value, the method uses the default timeouts.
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
