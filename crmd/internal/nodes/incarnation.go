// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// identity tracks which boot of a node, and which run of its controller, the record is about.
type identity struct {
	boot string // the boot ID that the node reported last; empty if it reports none
	// bootInDoubt is set from the time the ring loses the node until the node reports a boot ID again.
	bootInDoubt bool
	run         string // the run of the controller that reported last
	voted       bool   // the current controller has reported its identity
	upSince     Mark   // see [Record.UpSince]

	// The flag away is set from the time the node leaves the cluster until its controller
	// completes a join.
	away bool
	// runBefore identifies the controller process that the node had before it left the
	// cluster.
	runBefore string

	enteredAt time.Duration // when the node last entered the ring
	leftAt    time.Duration // when the node last left the ring
	joinedAt  time.Duration // when a controller of the node last completed a join
	bootedAt  time.Duration // see [Record.BootedAt]
}

func (id *identity) departed() { id.away, id.bootInDoubt = true, true }

// An Introduction is what a controller reports about itself in a vote or a join request.
type Introduction struct {
	// Boot is the boot ID of the machine. It is empty if the node cannot or does not report one.
	Boot string
	// Run identifies the process. The first release reports it only in join requests.
	Run string
	// Uptime is the age of the process, or 0 if it is not known.
	Uptime time.Duration
}

// Identify records what the node's controller reports about itself.
func (r *Record) Identify(in Introduction, now time.Duration) {
	id := &r.identity
	if id.boot == "" && r.Is(Unconfirmed) {
		id.boot = r.report.Event.BootID // This observer never heard from the boot that was fenced.
	}
	comparable := id.boot != "" && in.Boot != ""
	rebooted := comparable && id.boot != in.Boot
	switch {
	case rebooted:
		id.bootedAt, id.upSince = now, Mark{}
	case comparable:
	case id.run == "" && in.Run != "" && in.Uptime > 0:
		id.bootedAt = max(now-in.Uptime, id.bootedAt) // The node is new to this observer.
	case id.away && (in.Run == "" || in.Run != id.runBefore):
		id.bootedAt = max(id.enteredAt, id.bootedAt)
	}
	id.boot, id.bootInDoubt, id.voted = in.Boot, false, true
	if in.Uptime > 0 {
		id.upSince = MarkAt(now - in.Uptime)
	}
	if in.Run != "" {
		id.run = in.Run
	}
	if !id.away {
		id.runBefore = id.run
	}
	if rebooted {
		r.crashes = crashes{startedAt: r.crashes.startedAt}
		r.Apply(Rebooted, now)
	}
}

// Joined notes that the node's controller has completed its join.
func (r *Record) Joined(now time.Duration) {
	r.identity.joinedAt = now
	r.identity.away, r.identity.runBefore = false, r.identity.run
	r.crashes.joined()
}

// StartedBeforeJoinOf reports whether the node's controller was in the group when another node last completed a join.
func (r *Record) StartedBeforeJoinOf(other *Record) bool {
	return !other.Away() && r.crashes.startedAt < other.identity.joinedAt
}

// Away reports whether the node has left the cluster and has not completed a join since.
func (r *Record) Away() bool { return r.identity.away }

// SameController reports whether run identifies the controller that the node had before it left the cluster.
func (r *Record) SameController(run string) bool { return run != "" && run == r.identity.runBefore }

// Working reports whether the node is in the ring with a controller that has introduced itself and is not
// under suspicion.
func (r *Record) Working() bool { return r.Is(Member, Stopping) && r.inRing && r.identity.voted }

// recoveredAfter is how long a new controller needs to notice and report that a daemon keeps crashing.
const recoveredAfter = 12 * time.Second

// Recovered reports whether the node has joined, and its controller has found the executor and the CIB daemon usable.
func (r *Record) Recovered(now time.Duration) bool {
	return r.Working() && !r.Away() && !r.VitalOutage && now >= r.crashes.startedAt+recoveredAfter
}

// LastBoot returns the boot ID that the node reported last, or "" if it reported none.
func (r *Record) LastBoot() string { return r.identity.boot }

// Boot returns the boot ID of the incarnation that a fencing requested now would end. It returns "" if that is
// not known, which includes a node that has reentered the ring and has not introduced itself yet.
func (r *Record) Boot() string {
	if r.identity.bootInDoubt && r.inRing && r.identity.enteredAt >= r.Isolated.At {
		return ""
	}
	return r.identity.boot
}

// BootedAt returns the time at which the node was last seen to have rebooted, or 0.
//
// Without boot IDs this is a guess: a node that leaves the ring and returns with a new controller may have
// rebooted. The guess can only prevent a fencing from taking effect. It never confirms one.
func (r *Record) BootedAt() time.Duration {
	id := r.identity
	if id.boot == "" && id.away && r.hasController() && r.inRing && !id.voted {
		return max(id.enteredAt, id.bootedAt)
	}
	return id.bootedAt
}

// UpSince returns a time at which the node's most recent controller was already running,
// if such a time is known.
func (r *Record) UpSince() Mark { return r.identity.upSince }

// Outlived reports whether the node is known to be in a different boot than the given one.
func (r *Record) Outlived(boot string) bool {
	return boot != "" && r.identity.boot != "" && r.identity.boot != boot
}
