// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// The identity type tracks a node's current boot and its current controller process.
type identity struct {
	boot string // the boot ID that the node reported last; empty if it reports none
	// bootIDStale is set from the time the ring loses the node until the node reports a boot ID
	// again.
	bootIDStale bool
	run         string // identifies the controller process that reported last
	voted       bool   // the current controller has reported its identity
	upSince     Mark   // see [Record.UpSince]

	// isAway is set when the node leaves the cluster, and cleared when its
	// controller completes a join.
	isAway bool
	// previousRun identifies the controller process that the node had before it left the
	// cluster.
	previousRun string
	// mayHaveRejoined is set if the node might have joined another partition after it left this one. The field
	// previousRun might then be out of date, because the node might have joined that partition with a newer
	// controller process.
	mayHaveRejoined bool

	enteredAt time.Duration // when the node last entered the ring
	leftAt    time.Duration // when the node last left the ring
	joinedAt  time.Duration // when a controller of the node last completed a join
	bootedAt  time.Duration // see [Record.BootedAt]
}

func (id *identity) departed() { id.isAway, id.bootIDStale = true, true }

// An Introduction is what a controller reports about itself in a vote or a join request.
type Introduction struct {
	// Boot is the boot ID of the machine. It is empty if the node cannot or does not report one.
	Boot string
	// Run identifies the controller process.
	Run string
	// Uptime is the age of the process, or at most 0 if it is not known.
	Uptime time.Duration
	// BootAge is a lower bound on the machine's uptime, or 0 if none is known.
	BootAge time.Duration
}

// Identify records what the node's controller reports about itself.
func (r *Record) Identify(in Introduction, now time.Duration) {
	id := &r.identity
	if id.boot == "" && r.Is(Unconfirmed) {
		id.boot = r.report.Event.BootID // Use the boot ID from the fencing report, for lack of any other.
	}
	comparable := id.boot != "" && in.Boot != ""
	rebooted := comparable && id.boot != in.Boot
	switch {
	case rebooted:
		id.bootedAt, id.upSince = now, Mark{}
	case comparable:
	case id.run == "" && in.Run != "":
		// This controller has not seen the node before, so estimate the boot time from the
		// reported uptime. If there is no uptime, assume that the node has just booted.
		id.bootedAt = max(now-max(in.Uptime, 0), id.bootedAt)
	case id.isAway && (in.Run == "" || in.Run != id.previousRun):
		id.bootedAt = max(id.enteredAt, id.bootedAt)
	}
	// A fencing result can arrive between a new controller and its vote. Only the vote shows that the result is about an
	// earlier boot.
	rebooted = rebooted || r.Is(Unconfirmed) && !id.voted && r.report.Ordered.Set && id.bootedAt > r.report.Ordered.At
	id.boot, id.bootIDStale, id.voted = in.Boot, false, true
	if age := max(in.Uptime, in.BootAge); age > 0 {
		id.upSince = MarkAt(now - age)
	}
	if in.Run != "" {
		id.run = in.Run
	}
	// The DC keeps a returning node's transient attributes only if the node's controller process matches previousRun.
	// But the node might have joined another partition with a newer controller, and its attributes are then valid too.
	// In that case, store the current controller in previousRun, so that the attributes are kept. This requires a boot
	// ID from the node, because the DC needs the ID to detect attributes from an earlier boot.
	if !id.isAway || id.mayHaveRejoined && in.Boot != "" {
		id.previousRun, id.mayHaveRejoined = id.run, false
	}
	if rebooted {
		r.crashes = crashHistory{startedAt: r.crashes.startedAt}
		r.Apply(Rebooted, now)
	}
}

// LearnBoot records a boot ID that another controller has seen for the node. It does nothing if this controller has
// heard from the node directly.
func (r *Record) LearnBoot(boot string) {
	if id := &r.identity; boot != "" && id.boot == "" && id.run == "" && !id.voted && !r.hasController() {
		id.boot, id.bootIDStale = boot, true
	}
}

// Joined records that the node's controller has completed its join.
func (r *Record) Joined(now time.Duration) {
	r.identity.joinedAt = now
	r.identity.isAway, r.identity.mayHaveRejoined, r.identity.previousRun = false, false, r.identity.run
	r.crashes.joined()
	r.endReport(now)
}

// StartedBeforeJoinOf reports whether the controller of node r was present when the other node last joined the cluster.
// The controller was present if it was already in the process group when the other node completed that join.
func (r *Record) StartedBeforeJoinOf(other *Record) bool {
	return !other.Away() && r.crashes.startedAt < other.identity.joinedAt
}

// Away reports whether the node has left the cluster and has not yet completed a new join.
func (r *Record) Away() bool { return r.identity.isAway }

// SameController reports whether a controller process ID matches the controller that the node had
// before it left the cluster. See [Introduction.Run].
func (r *Record) SameController(run string) bool { return run != "" && run == r.identity.previousRun }

// Working reports whether the node is in the ring and has a healthy controller that has
// reported its identity.
func (r *Record) Working() bool { return r.Is(Member, Stopping) && r.inRing && r.identity.voted }

// recoveredAfter is how long a new controller needs to notice and report that a daemon keeps crashing.
const recoveredAfter = 12 * time.Second

// Recovered reports whether the node has joined and its executor and CIB daemon are usable. The node's controller
// must have run for long enough to notice a daemon that keeps crashing.
func (r *Record) Recovered(now time.Duration) bool {
	return r.Working() && !r.Away() && !r.VitalOutage && now >= r.crashes.startedAt+recoveredAfter
}

// LastBoot returns the boot ID that the node reported last, or "" if it reported none.
func (r *Record) LastBoot() string { return r.identity.boot }

// Boot returns the ID of the node's current boot. A fencing that is requested now applies to this boot. Boot returns ""
// if the ID is unknown, for example because the node has reentered the ring and has not reported its identity yet.
func (r *Record) Boot() string {
	if r.identity.bootIDStale && r.inRing && r.identity.enteredAt >= r.Isolated.At {
		return ""
	}
	return r.identity.boot
}

// BootedAt returns the time of the node's last known reboot, or 0.
//
// If the node reports no boot ID, the time is a guess: the node is assumed to have rebooted if it leaves the ring and
// returns with a new controller. A wrong guess is safe, because it can only make the cluster disregard a fencing
// result. The guess is never used to confirm a fencing.
func (r *Record) BootedAt() time.Duration {
	id := r.identity
	if id.boot == "" && id.isAway && r.hasController() && r.inRing && !id.voted {
		return max(id.enteredAt, id.bootedAt)
	}
	return id.bootedAt
}

// BootedAfter reports whether the node appears to have booted after the given time. It is false if the node's uptime
// shows that the machine was already running then.
func (r *Record) BootedAfter(at time.Duration) bool {
	up := r.identity.upSince
	return r.BootedAt() > at && (!up.Set || up.At >= at)
}

// EnteredAt returns when the node last entered the ring, or 0 if this controller has never seen it there.
func (r *Record) EnteredAt() time.Duration { return r.identity.enteredAt }

// UpSince returns an upper bound on the time at which the machine booted. The result refers to the boot in which the
// node's most recent controller ran. The result is unset if no bound is known.
func (r *Record) UpSince() Mark { return r.identity.upSince }

// Outlived reports whether the node is known to have rebooted since the boot with the given ID.
func (r *Record) Outlived(boot string) bool {
	return boot != "" && r.identity.boot != "" && r.identity.boot != boot
}
