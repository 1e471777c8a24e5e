// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "time"

// A Lease limits how long a node may consider itself quorate after it stops receiving
// the token. The other nodes can then wait for that limit to pass before they act
// without the node. The zero value is a disabled lease, which is always valid.
//
// A lease is measured from the second-to-last time that its node received the token. The token has made a full
// rotation since then, so every other member received the token after the lease began.
//
// A node can therefore tell when the leases of all other members have expired: at the latest, one lease length after
// it last received the token itself. It adds [Lease.Margin] to that time to allow for clock drift.
type Lease struct {
	length time.Duration
	// These fields hold the arrival times of the current ring's last two tokens.
	before, last time.Duration
	// These fields apply while the node has left a ring but still uses that ring's quorum view, because no newer view
	// has arrived. The parted flag is true during that time. The two timestamps record when the lease on the old view
	// began, and when the node last received the token before it left.
	parted          bool
	started, ended  time.Duration
	alone, wasAlone bool // whether the current ring, and the ring that was left, have a single member
	// These fields describe the most recently installed ring after the node has left it. They are needed because that
	// ring's quorum view may still be delivered. In order, they record whether the node has left the ring, whether it
	// was the only member, and when its lease on the ring began.
	gone, lateAlone bool
	late            time.Duration
	// The act field is the earliest time at which the node may act on its quorum. Until then, a
	// member that has dropped out of the ring may still hold a valid lease.
	act time.Duration
}

// driftDivisor sets the allowance for clock drift to 1/64 of the lease length, which is
// far more than real clocks drift.
const driftDivisor = 64

// NewLease creates the lease of a node that starts at time now. A length of 0 disables
// the lease.
//
// A node that has just restarted does not remember its previous ring. The other members of that
// ring may still consider themselves quorate, as in this example:
//
//  1. Nodes 1 and 3 are quorate, and node 2 is partitioned from them.
//  2. Node 3 restarts and joins node 2. Neither of them has lost a member.
//  3. Node 1 has not noticed yet.
//
// A starting node therefore waits for a full lease length before it acts on its quorum, as it does after losing a
// member.
func NewLease(length, now time.Duration) Lease {
	l := Lease{length: length, alone: true}
	l.act = l.allExpiredBy(now)
	return l
}

// allExpiredBy returns the time by which the leases of all members of a ring will have expired. The
// argument is the time at which this node last received that ring's token.
func (l *Lease) allExpiredBy(last time.Duration) time.Duration { return last + l.length + l.Margin() }

// The On method reports whether the lease is enabled.
func (l *Lease) On() bool { return l.length > 0 }

// Margin returns the extra time that a node waits to allow for clock drift.
func (l *Lease) Margin() time.Duration { return l.length / driftDivisor }

// The Token method records the arrival of a token. The token may belong to the current ring or to a
// ring that is still being formed.
func (l *Lease) Token(now time.Duration) { l.before, l.last = l.last, now }

// The Part method records that the node has left its ring to form a new one. Later tokens belong to
// the next ring.
//
// If members are lost, this node must wait for their leases to expire. The wait starts when this node last received
// the token of the ring that it is leaving. It applies even if this node never received that ring's quorum view,
// because other members may have received the view and may still rely on it.
func (l *Lease) Part() {
	if l.gone {
		return
	}
	l.gone, l.late, l.lateAlone = true, l.before, l.alone
	if l.parted {
		l.ended = max(l.ended, l.last)
	} else {
		l.parted, l.started, l.ended, l.wasAlone = true, l.before, l.last, l.alone
	}
	l.before, l.last = 0, 0
}

// Install records that a new ring has been installed. It returns the earliest time at which the
// node may act on that ring's quorum. Until then, nodes that dropped out may still consider
// themselves quorate. That includes nodes that dropped out in an earlier ring change, such as node
// 1 in this example:
//
//  1. Nodes 2 and 3 lose contact with node 1 and with each other. Each is alone and
//     inquorate.
//  2. Nodes 2 and 3 merge. Neither loses a member in this change.
//  3. Node 1 has not noticed yet.
func (l *Lease) Install(now time.Duration, lost, alone bool) (actFrom time.Duration) {
	l.Part()
	l.gone, l.alone = false, alone
	if l.before == 0 {
		l.before, l.last = now, now
	}
	if lost {
		l.act = max(l.act, l.allExpiredBy(l.ended))
	}
	if !l.On() {
		return 0
	}
	return l.act
}

// The View method records that the node now uses the quorum view of the most recently installed
// ring. That ring may already have ended, because a ring's last messages are delivered while the
// next ring forms. In that case, tokens of the next ring do not renew the lease on this view.
func (l *Lease) View() {
	if l.gone {
		l.started, l.wasAlone = l.late, l.lateAlone
		return
	}
	l.parted = false
}

// SettledTokens is the number of tokens that a node must receive after installing a ring before it
// may call [Lease.Extend]. By then, every other member has installed that ring too.
const SettledTokens = 2

// Extend renews the lease while a new ring is synchronizing. During that time, the node still uses the previous
// ring's quorum view, and the new ring's tokens do not renew the lease on that view by themselves. Synchronization
// waits until the leases of lost members have expired, so without this method the survivors' leases would expire too.
//
// The caller must first check that the members that stayed connected to this node have enough votes for quorum (see
// [Core.KeepsQuorum]). This makes the extension safe. Another partition can then become quorate only if one of those
// members moves to it, and that member first waits for a full lease length after its last token on this ring.
//
// An expired lease is not extended, because another partition may already have acted on its own quorum.
func (l *Lease) Extend(now time.Duration) {
	if l.parted && !l.gone && l.Valid(now) {
		l.started = max(l.started, l.before)
	}
}

// The Until method returns the time at which the lease on the current quorum view expires. The
// result ok is false if the lease never expires.
func (l *Lease) Until() (at time.Duration, ok bool) {
	switch {
	case !l.On() || l.parted && l.wasAlone || !l.parted && l.alone:
		return 0, false
	case l.parted:
		return l.started + l.length, true
	}
	return l.before + l.length, true
}

// Valid reports whether the lease on the current view is still valid.
func (l *Lease) Valid(now time.Duration) bool {
	at, ok := l.Until()
	return !ok || now < at
}
