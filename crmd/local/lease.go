// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file implements the watchdog lease. A node may feed its watchdog only while it has recent proof that the other
// nodes receive its messages. Quorum is no such proof: if a link fails in one direction, the node still sees quorum
// for several token timeouts after the others have formed a ring without it. The node therefore sends itself messages
// through the ring, called echo requests, and their return renews the lease.
//
// One echo proves only that this node held the token. The node therefore sends a second
// request after the first echo. The second echo proves that the token has visited every
// member in between. The lease begins at the time when the first request was sent.

// A lease is the period in which this node may feed its watchdog. Echo requests renew the lease
// when they return through the ring.
type lease struct {
	seq      int           // numbers the requests
	waiting  bool          // the latest request has no echo yet
	sentAt   time.Duration // when the latest request was sent
	echoed   bool          // an earlier request was echoed after this node last joined the group
	echoedAt time.Duration // when that earlier request was sent
	from     time.Duration // when the lease began
	until    time.Duration // when the lease expires
	// sentLimit, echoedLimit and limit hold this node's lease length as the CIB showed it (see recordedLease) at
	// three times: when the latest echo request was sent, when the previous one was sent, and when the lease began. A
	// new length passes through the three fields in turn. It thus takes effect only after echoes have proved that the
	// other members have received the CIB change too.
	sentLimit, echoedLimit, limit time.Duration
}

// leaseLength returns how long a watchdog lease lasts without renewal. When the ring loses a node, it delivers no
// messages until it has formed again. The lease of a healthy node has to outlast that pause.
func leaseLength(t step.RingTimeouts) time.Duration { return t.Reform() + minLease }

// minLease is the part of every lease that does not depend on the ring's timeouts.
const minLease = 2 * feedInterval

// hasValidLease reports whether this node's lease is valid. A valid lease means that
// the other nodes have recently received this node's messages.
func (l *Node) hasValidLease() bool {
	return l.Now.Mono < l.usableLease().Until
}

// usableLease returns the lease, limited to the length that the ring's timeouts allow and to the length that the CIB
// records for this node.
func (l *Node) usableLease() step.Lease {
	e := &l.lease
	return step.Lease{From: e.from, Until: min(e.until, e.from+min(leaseLength(l.Timeouts), e.limit))}
}

// inheritLease returns a lease that continues the one held by the previous controller process on this node. Without it,
// a controller that restarts while the ring is forming could not feed the watchdog, because no echo returns during that
// time. Continuing the lease is safe, because the other nodes wait for it to expire anyway.
func inheritLease(old step.Lease) lease {
	return lease{from: old.From, until: old.Until, limit: old.Until - old.From}
}

// recordedLease returns the lease length that the CIB records for this node. The other nodes wait
// at least that long, whatever their own ring timeouts are. After the timeouts are raised, the
// result is shorter than leaseLength until the CIB has been updated.
func (l *Node) recordedLease() time.Duration {
	if l.Root == nil || !l.isReliedOn(byWatchdog) {
		return leaseLength(l.Timeouts)
	}
	return l.waitWith(l.uuid, minLease) - feedDelay - l.timeoutOf(l.uuid)
}

// confirmRingLasted reports whether echoes prove that the ring stayed intact until the given time. The quorum view is
// no proof of that, because it lags behind the ring. If that time has passed and there is no proof yet, the method
// requests an echo.
func (l *Node) confirmRingLasted(until time.Duration) bool {
	if l.lease.from < until && l.Now.Mono >= until {
		l.requestEcho()
	}
	return l.lease.from >= until && l.Ring.Seq <= l.Quorum.Ring.Seq
}

// hasLeaseYoungerThan reports whether the lease is valid and younger than age.
func (l *Node) hasLeaseYoungerThan(age time.Duration) bool {
	return l.Now.Mono < min(l.lease.until, l.lease.from+age)
}

// isRingPaused reports whether an echo is overdue, which suggests that the ring is not delivering messages.
func (l *Node) isRingPaused() bool {
	return l.lease.waiting && l.Now.Mono >= l.lease.sentAt+feedInterval
}

// requestEcho sends an echo request unless an earlier request is still in transit. The request is a
// [wire.Ask] without a recipient, so controllers of all releases ignore it.
func (l *Node) requestEcho() {
	e := &l.lease
	if l.Member == (messaging.MemberID{}) || e.waiting && l.Now.Mono < e.sentAt+l.Timeouts.Reform() {
		return
	}
	e.seq++
	e.waiting = true
	e.sentAt, e.sentLimit = l.Now.Mono, l.recordedLease()
	l.Send(&wire.Message{Ask: &wire.Ask{ID: strconv.Itoa(e.seq)}})
}

// renewLease handles an echo request that has come back to this node through the ring. It
// reports whether the lease changed from invalid to valid.
func (l *Node) renewLease(a *wire.Ask) (regained bool) {
	e := &l.lease
	if !e.waiting || a.ID != strconv.Itoa(e.seq) {
		return false
	}
	wasHeard, first := l.hasValidLease(), !e.echoed
	if e.echoed && l.HasCurrentQuorum() {
		e.from, e.limit = e.echoedAt, e.echoedLimit
		e.until = e.from + leaseLength(l.Timeouts)
	}
	stale := l.Now.Mono-e.sentAt > feedInterval
	e.waiting = false
	e.echoed = true
	e.echoedAt, e.echoedLimit = e.sentAt, e.sentLimit
	if first || stale {
		l.requestEcho() // The lease is missing or old, so do not wait for the next tick.
	}
	return l.hasValidLease() && !wasHeard
}

// forgetEchoes discards the echoes of a ring membership that has ended. The current lease
// stays valid until it expires.
func (l *Node) forgetEchoes() {
	l.lease.waiting = false
	l.lease.echoed = false
}
