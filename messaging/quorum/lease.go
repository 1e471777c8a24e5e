// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "time"

// A Lease limits how long a node may consider itself quorate after it stops receiving the
// token. The other nodes can wait for the lease to expire, and can then safely act without
// that node. The zero value is a disabled lease, which is always valid.
//
// Each arrival of the token renews the lease, but the renewed lease counts from the previous arrival. Suppose that a
// node receives the token at time t1 and again at time t2. The token's return proves that every other member was in the
// ring at some time after t1. It does not prove that those members are still in the ring at t2. The lease therefore
// counts from t1.
//
// This rule lets a node compute when the other members' leases expire. If the node last
// received the token at time t, every other member's lease started at t or earlier. All of
// those leases expire no later than t plus the lease length. The node waits a little longer
// ([Lease.Margin]) to allow for clock drift.
type Lease struct {
	length time.Duration
	// These fields hold the arrival times of the current ring's last two tokens.
	before, last time.Duration
	// These fields describe the transition from one ring to the next. Until the next ring has
	// counted its votes, the node keeps using the old ring's quorum.
	//
	//   - parted is true during the transition.
	//   - started is when the node's lease in the old ring began.
	//   - ended is when the node last received a token before it left the ring.
	parted          bool
	started, ended  time.Duration
	alone, wasAlone bool // whether this node is alone in its ring, and whether it was alone in the old ring
	// A ring can finish counting its votes after the node has already left it. For that case,
	// these fields describe the most recently installed ring:
	//
	//   - gone is true once the node has left the ring.
	//   - lateAlone is true if the node was the ring's only member.
	//   - late is when the node's lease in that ring began.
	gone, lateAlone bool
	late            time.Duration
	// The "act" field holds the earliest time at which this node may use a new ring's quorum. Before that time, a
	// disconnected member might still have a valid lease and consider itself quorate.
	act time.Duration
}

// driftDivisor sets the allowance for clock drift to 1/64 of the lease length, which is
// far more than real clocks drift.
const driftDivisor = 64

// NewLease creates the lease of a node that starts at time now. A length of 0 disables
// the lease.
//
// A node that has just restarted does not remember its previous ring. The other members of that ring might still
// consider themselves quorate, as in this example:
//
//  1. Nodes 1 and 3 are quorate, and node 2 is partitioned from them.
//  2. Node 3 restarts and forms a majority with node 2. Neither node has seen a member
//     leave, so neither knows of a lease to wait for.
//  3. Node 1 has not noticed the restart yet, and still considers itself quorate.
//
// To let the leases of its former peers expire, a starting node waits for one full lease length before it uses its
// quorum. This is the same wait as after the loss of a member.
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

// Length returns the length of the lease, or 0 if it is disabled.
func (l *Lease) Length() time.Duration { return l.length }

// SetLength changes the length of the lease, and disables it if the length is 0. A disabled lease is not told of
// tokens, so a lease that is enabled counts from now.
func (l *Lease) SetLength(now, length time.Duration) {
	if !l.On() {
		l.before, l.last, l.started, l.ended, l.late = now, now, now, now, now
	}
	l.length = length
}

// Margin returns the extra time that a node waits to allow for clock drift.
func (l *Lease) Margin() time.Duration { return l.length / driftDivisor }

// The Token method records the arrival of a token. The token may belong to the current ring or to a
// ring that is still being formed.
func (l *Lease) Token(now time.Duration) { l.before, l.last = l.last, now }

// The Part method records that the node has left its ring to form a new one. Later tokens belong to
// the next ring.
//
// The method also saves the time at which the old ring's last token arrived. If the next ring lacks some of the old
// members, that time determines when their leases expire. The method saves the time even if this node never saw the old
// ring become quorate. The ring might have become quorate on other members, which would then hold leases.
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

// Install records that a new ring has been installed. It returns the time until which the node must wait before it
// uses that ring's quorum, so that the leases of disconnected nodes can expire. Even a ring that has lost no members
// may have to wait, as in this example:
//
//  1. All three nodes of a cluster lose contact. Nodes 2 and 3 each form a ring alone.
//  2. Nodes 2 and 3 reconnect and form a majority. This ring change only adds members.
//  3. Node 1 has not noticed the split yet and still considers itself quorate, so nodes
//     2 and 3 must wait for its lease to expire.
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

// The View method records that the most recently installed ring has finished counting its votes. From then on, the
// lease limits how long the node may use that ring's quorum.
//
// The vote count can finish after the ring has ended, because a ring's last messages are delivered while the next
// ring forms. In that case, the lease counts from the tokens of the ring that ended. Tokens of the next ring do
// not renew the lease.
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

// Extend lets the tokens of a new ring renew this node's lease from the old ring, so that the
// surviving nodes stay quorate after a member has failed.
//
// The survivors postpone the new ring's vote count until the failed member's lease has
// expired. In the meantime, they rely on the old ring's quorum. Without Extend, they would
// lose that quorum, because their own leases expire at about the same time as the failed
// member's lease.
//
// The caller must first check with [Core.KeepsQuorum] that the survivors have enough votes for quorum. Extending the
// lease is then safe. A rival partition can reach quorum only if one of the survivors joins it. Before that survivor
// lets the rival partition use its quorum, it waits until all leases of its former ring have expired. That wait covers
// the extended leases too.
//
// Extend does nothing once the lease has expired, because another partition may have taken
// over by then.
func (l *Lease) Extend(now time.Duration) {
	if l.parted && !l.gone && l.Valid(now) {
		l.started = max(l.started, l.before)
	}
}

// The Until method returns the time at which the lease expires. After that time, the node must not rely on its
// current quorum view. The boolean result is false if the lease never expires.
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
