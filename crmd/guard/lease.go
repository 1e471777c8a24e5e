// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package guard

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// Quorum does not prove that the other nodes hear this one: if a link fails in one direction, the node still sees quorum for
// some time after they have formed a new ring. The node therefore sends echo requests to itself through the ring. One echo
// proves only that this node held the token. The next proves that the token has visited every member in between, so the lease
// begins when the first of the two was requested.

// A lease is the period in which no ring without this node can have concluded that the node is fenced.
type lease struct {
	seq         int           // numbers the requests
	isWaiting   bool          // the latest request has no echo yet
	sentAt      time.Duration // when the latest request was sent
	hasEcho     bool          // an earlier request was echoed since this node joined the group
	echoedAt    time.Duration // when that request was sent
	from, until time.Duration
}

// LeaseLength returns how long a lease lasts without renewal. A healthy node's lease has to outlast the forming of a new ring.
func LeaseLength(t step.RingTimeouts) time.Duration { return t.Reform() + 2*tickInterval }

// currentLease returns the lease, which is no longer than this node's terms say.
func (g *Guard) currentLease() step.Lease {
	l := step.Lease{From: g.lease.from, Until: g.lease.until}
	if promised := g.owed().Lease; promised > 0 {
		l.Until = min(l.Until, l.From+promised)
	}
	return l
}

func (g *Guard) hasLease() bool {
	return g.Now.Mono < g.lease.until && g.Now.Mono < g.currentLease().Until
}

// lapsesWithLease reports whether this node can survive its own fencing, so that its trust must end with its lease.
func (g *Guard) lapsesWithLease() bool {
	return g.usesStorage && !g.MayHaveRivals() || g.owed().Watchdog > 0
}

// CheckLease makes the roll call forget everything if the lease has run out. It must be called before each event is handled.
func (g *Guard) CheckLease() {
	if !g.isConfigured {
		return
	}
	hadLease := g.wasLeased
	if g.wasLeased = g.hasLease(); hadLease && !g.wasLeased && g.lapsesWithLease() {
		g.Roll.Distrust()
	}
}

// MayBeTrusted reports whether this node has a lease or needs none.
func (g *Guard) MayBeTrusted() bool { return g.hasLease() || !g.lapsesWithLease() }

// ProveQuorum reports whether echoes prove that the ring was intact and had quorum at the given time or later. The quorum view
// lags behind the ring, so it cannot prove that. Once that time has come, the method requests the echoes that are missing.
func (g *Guard) ProveQuorum(at time.Duration) bool {
	if g.lease.from < at && g.Now.Mono >= at {
		g.requestEcho()
	}
	return g.lease.from >= at && g.HasCurrentQuorum()
}

// IsRingPaused reports whether an echo is overdue.
func (g *Guard) IsRingPaused() bool {
	return g.lease.isWaiting && g.Now.Mono >= g.lease.sentAt+tickInterval
}

// requestEcho sends an echo request unless one is under way. It is a [wire.Ask] without a recipient.
func (g *Guard) requestEcho() {
	e := &g.lease
	if g.Member == (messaging.MemberID{}) || e.isWaiting && g.Now.Mono < e.sentAt+g.Timeouts.Reform() {
		return
	}
	e.seq++
	e.isWaiting, e.sentAt = true, g.Now.Mono
	g.Send(&wire.Message{Ask: &wire.Ask{ID: strconv.Itoa(e.seq)}})
}

// OnEcho handles the return of this node's echo request.
func (g *Guard) OnEcho(a *wire.Ask) {
	e := &g.lease
	if !e.isWaiting || a.ID != strconv.Itoa(e.seq) {
		return
	}
	hadLease := g.hasLease()
	if e.hasEcho && g.HasCurrentQuorum() {
		e.from, e.until = e.echoedAt, e.echoedAt+LeaseLength(g.Timeouts)
	}
	isOld := !e.hasEcho || g.Now.Mono-e.echoedAt > 3*tickInterval
	e.isWaiting, e.hasEcho, e.echoedAt = false, true, e.sentAt
	if isOld {
		g.requestEcho() // The lease is missing or old, so do not wait for a tick.
	}
	if g.wasLeased = g.hasLease(); g.wasLeased && !hadLease && g.isConfigured {
		g.tendWatchdog()
	}
}

// GroupChanged renews the lease at once, because a new member may be given resources within milliseconds.
func (g *Guard) GroupChanged() {
	if g.isTicking && !g.hasLease() {
		g.requestEcho()
	}
}

// GroupLost discards the echoes of a membership that has ended. The lease stays valid until it expires.
func (g *Guard) GroupLost() { g.lease.isWaiting, g.lease.hasEcho = false, false }
