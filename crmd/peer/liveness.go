// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peer

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

const (
	// A controller that dies crashLimit times within crashWindow is in a crash loop, until one stays up for stableAfter.
	crashLimit  = 5
	crashWindow = 30 * time.Second
	stableAfter = 10 * time.Second
)

// A Mark is an optional time on the monotonic clock.
type Mark struct {
	At  time.Duration
	Set bool
}

// MarkAt returns a [Mark] that holds the given time.
func MarkAt(now time.Duration) Mark { return Mark{At: now, Set: true} }

// Liveness is what this controller has seen of a node's comings and goings. It decides how long the cluster waits for a node,
// and what the status shows. Whether a node may run resources is a matter for the roll call alone.
type Liveness struct {
	// BootID identifies the boot of the node's machine, and Process its controller, as last reported. Either can be empty.
	BootID, Process string
	// JoinedProcess is the controller that last completed a join.
	JoinedProcess string
	// IsAway is set from the time that the node leaves the ring or the cluster until it completes a join.
	IsAway bool
	// IsStopping is set if the DC has told the node's controller to exit.
	IsStopping bool
	// HasExited is set if the node's last controller has left in order, and HasVanished if it has not.
	HasExited, HasVanished bool
	// VitalOutage is set while the controller reports that its executor or CIB daemon is unusable.
	VitalOutage bool
	// IsHelpless is set while the controller reports that the node holds resources that it cannot manage.
	IsHelpless bool
	// Missing is when the node began to be a ring member without a working controller.
	Missing Mark
	// Isolated is when the node may have lost quorum and begun to stop its resources.
	Isolated Mark
	// Grace is when the cluster began to wait for the node's controller to be restarted.
	Grace Mark
	// EnteredAt is when the node last entered the ring, and StartedAt when its controller entered the group.
	EnteredAt, StartedAt time.Duration
	// LeftRing is the ring that first lacked the node, or 0.
	LeftRing uint64

	deaths    []time.Duration // the latest crashLimit
	unjoined  int             // the deaths since the last join
	isLooping bool
}

// EnterRing records that the node has entered the ring.
func (n *Node) EnterRing(now time.Duration) {
	n.EnteredAt, n.Isolated = now, Mark{}
	if !n.Online() {
		n.Missing = MarkAt(now)
	}
	if n.HasVanished {
		n.BeginGrace(now) // The controller of a node that boots starts a moment after its ring has formed.
	}
}

// LeaveRing records that the given ring lacks the node.
func (n *Node) LeaveRing(now time.Duration, ring uint64) {
	if !n.HasExited && !n.IsStopping {
		n.Isolated = MarkAt(now)
	}
	n.LeftRing, n.IsAway, n.Missing, n.Grace = ring, true, Mark{}, Mark{}
	n.forgetDeaths()
}

// Arrive records that a controller of the node is in the group.
func (n *Node) Arrive(now time.Duration, m messaging.MemberID) {
	if n.Member != m {
		n.Member, n.StartedAt, n.Missing = m, now, Mark{}
		n.IsStopping, n.HasExited, n.HasVanished, n.VitalOutage, n.IsHelpless = false, false, false, false, false
	}
}

// Identify records what the node's controller says about itself.
func (n *Node) Identify(bootID, process string) {
	if n.HasRebootedSince(bootID) {
		n.forgetDeaths()
	}
	n.BootID, n.Process = bootID, process
}

// HasRebootedSince reports whether the node is known to be in another boot than the given one.
func (n *Node) HasRebootedSince(bootID string) bool {
	return bootID != "" && n.BootID != "" && n.BootID != bootID
}

// Join records that the node's controller has completed a join.
func (n *Node) Join() {
	n.JoinedProcess, n.IsAway, n.IsStopping, n.unjoined, n.Grace = n.Process, false, false, 0, Mark{}
}

// Depart records that the node's controller has left the group. The last argument is the length of the grace period.
func (n *Node) Depart(now time.Duration, reason messaging.Reason, grace time.Duration) {
	wasLooping := n.IsCrashLooping(now)
	n.Member, n.Missing = messaging.MemberID{}, MarkAt(now)
	n.HasExited = reason == messaging.ReasonLeave || n.IsStopping
	n.HasVanished = !n.HasExited
	switch {
	case n.HasExited:
		n.IsAway = true
		n.forgetDeaths()
	case reason == messaging.ReasonNodeDown:
		n.IsAway, n.Isolated = true, MarkAt(now)
		n.BeginGrace(now)
	default:
		n.BeginGrace(now)
		n.unjoined++
		n.deaths = append(n.deaths[max(len(n.deaths)-crashLimit+1, 0):], now)
		neverJoins := n.unjoined > 1 && now >= n.Grace.At+grace
		n.isLooping = wasLooping || neverJoins || len(n.deaths) == crashLimit && now-n.deaths[0] <= crashWindow
	}
}

// BeginGrace starts a grace period. Repeated crashes without a join in between cannot extend it.
func (n *Node) BeginGrace(now time.Duration) {
	if n.unjoined == 0 {
		n.Grace = MarkAt(now)
	}
}

func (n *Node) forgetDeaths() { n.deaths, n.unjoined, n.isLooping = nil, 0, false }

// IsCrashLooping reports whether the node's controller keeps dying.
func (n *Node) IsCrashLooping(now time.Duration) bool {
	return n.isLooping && (n.Member == messaging.MemberID{} || now < n.StableAt())
}

// StableAt returns when the node's controller will have stayed up for long enough to end a crash loop.
func (n *Node) StableAt() time.Duration { return n.StartedAt + stableAfter }
