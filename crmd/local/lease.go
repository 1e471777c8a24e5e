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

// This file implements the watchdog lease. A node may feed its watchdog only while it has recent proof that the
// other nodes receive its messages. Having quorum does not prove that: if a link fails in one direction, the node
// still sees quorum for several token timeouts after the other nodes have formed a new ring. The node therefore
// sends messages to itself through the ring. These messages are called echo requests. A request that comes back is
// called an echo, and echoes renew the lease.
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
	// The fields sentLimit, echoedLimit and limit delay a change of this node's lease length
	// until echoes prove that the other members have received the change too. Each field holds
	// the length as read from the CIB (see recordedLease) at a different time, and a new
	// length passes through the fields in this order:
	//
	//   - sentLimit: when the latest echo request was sent
	//   - echoedLimit: when the request before that was sent
	//   - limit: when the current lease began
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

// usableLease returns the current lease, shortened if necessary. The result is no longer than the ring's timeouts
// allow, and no longer than the lease length that the CIB records for this node.
func (l *Node) usableLease() step.Lease {
	e := &l.lease
	return step.Lease{From: e.from, Until: min(e.until, e.from+min(leaseLength(l.Timeouts), e.limit))}
}

// inheritLease returns a lease that continues the lease of the previous controller process on this node. A controller
// that restarts while the ring is forming needs the old lease to feed the watchdog. It cannot get a new lease, because
// a new lease requires messages to travel around the ring. Continuing the old lease is safe, because the other nodes
// wait for that lease to expire anyway.
func inheritLease(old step.Lease) lease {
	return lease{from: old.From, until: old.Until, limit: old.Until - old.From}
}

// recordedLease returns the lease length that the CIB records for this node. When other nodes fence this node by
// watchdog, they wait at least that long, whatever their own ring timeouts are. After the ring timeouts have been
// raised, the result is shorter than leaseLength until the CIB has been updated.
func (l *Node) recordedLease() time.Duration {
	if l.Root == nil || !l.isReliedOn(byWatchdog) {
		return leaseLength(l.Timeouts)
	}
	return l.waitWith(l.uuid, minLease) - feedDelay - l.timeoutOf(l.uuid)
}

// confirmRingLasted reports whether echoes prove that the ring stayed intact until the given time. The quorum view
// cannot serve as proof, because the view lags behind changes of the ring. If the given time has passed and the
// proof is still missing, the method sends an echo request.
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
// [wire.Ask] without a recipient, so the other controllers ignore it.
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
	awaited := e.echoed && l.noteDeliveredOrders(e.echoedAt)
	e.waiting = false
	e.echoed = true
	e.echoedAt, e.echoedLimit = e.sentAt, e.sentLimit
	if first || stale || awaited {
		l.requestEcho() // Do not wait for a tick: the lease is missing or old, or a poison pill needs an echo.
	}
	return l.hasValidLease() && !wasHeard
}

// noteDeliveredOrders is called when an echo returns. It checks each poison pill that this node has sent, and marks the
// pill if its target has certainly received the fencing order through the ring. As with the lease, the proof consists
// of two echoes. Both must have been requested after the order was sent. The argument is the time at which the previous
// echo was requested. The result is true if some pill needs another echo.
func (l *Node) noteDeliveredOrders(previousEcho time.Duration) (needsEcho bool) {
	for i := range l.mailbox.pills {
		if p := &l.mailbox.pills[i]; !p.sawOrder && p.ring == l.Quorum.Ring && l.Ring.Seq <= p.ring.Seq {
			p.sawOrder = previousEcho >= p.orderedAt
			needsEcho = needsEcho || !p.sawOrder
		}
	}
	return needsEcho
}

// forgetEchoes discards the echoes of a ring membership that has ended. The current lease
// stays valid until it expires.
func (l *Node) forgetEchoes() {
	l.lease.waiting = false
	l.lease.echoed = false
}
