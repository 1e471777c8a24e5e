// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
	"time"
)

// A Target is what the DC currently knows about a node that is being fenced.
type Target struct {
	// BootID is the boot ID that the node reported last, or "".
	BootID string
	// BootedAt is when the node was last seen to have rebooted, or 0. It is used if a boot ID is missing.
	BootedAt time.Duration
	// EnteredAt is when the node last entered the ring, or 0.
	EnteredAt time.Duration
	// UpSince is a time since which the node is known to have been running without a reboot.
	// The actual boot might have been earlier. The field is valid only if HasUpSince is set.
	UpSince    time.Duration
	HasUpSince bool
	// Excused says why a node that was absent no longer needs fencing. It is "" if the node
	// still needs fencing.
	Excused string
	// Recovered says why a node that had a daemon outage no longer needs fencing. It is "" if
	// the node still needs fencing.
	Recovered string
	// Quorate is set if the node is a member of a partition that has quorum.
	Quorate bool
	// Unplanned is set if the scheduler's latest transition does not fence the node. Fencing requests from earlier
	// transitions are then withdrawn.
	Unplanned bool
	// NoPlanYet is set until the scheduler has computed its first transition for this DC. Planned and Unplanned are
	// both false until then.
	NoPlanYet bool
	// IsRemote is set if the node is not a cluster node. Its reboots are then not noticed.
	IsRemote bool
	// OutOfReach is the reason why the DC of this partition is not allowed to initiate a fencing of the node. It
	// is "" if there is no such restriction. The restriction does not apply to requests from clients.
	OutOfReach string
	// Planned is set if the scheduler's latest transition fences the node. A pending unfencing of the node then
	// starts no more devices, because those devices would delay the fencing. As an exception, a client's request
	// may still switch the power on.
	Planned bool
}

// wasUpAt reports whether the node is known not to have rebooted since the specified time.
func (t Target) wasUpAt(at time.Duration) bool { return t.HasUpSince && t.UpSince < at }

// Withdrawn reports whether the operation ended because the reason for it no longer held.
func (e Event) Withdrawn() bool { return e.Cause == string(Withdrawn) }

func (c *Coordinator) target(m callContext, name string) Target {
	if c.Observe != nil {
		return c.Observe(name)
	}
	for _, r := range m.runners {
		if strings.EqualFold(r.Name, name) {
			return Target{BootedAt: r.Born}
		}
	}
	return Target{}
}

// spansBoots reports whether the effect of the operation persists after a reboot of the target. It returns true
// for unfencing and for storage fencing, and false for power fencing. A result of true does not mean that the
// fencing is still needed after a reboot; see [Coordinator.whyObsolete].
func (o *op) spansBoots() bool {
	if o.req.Action == "on" {
		return true
	}
	return len(o.levels) > 0 && !slices.ContainsFunc(o.levels[0].steps, func(s step) bool { return !s.device.Unfences })
}

// bootID returns the target's boot ID for the operation's result. It returns "" if the result stays
// valid across reboots.
func (c *Coordinator) bootID(m callContext, o *op) string {
	if o.spansBoots() {
		return ""
	}
	return c.requestedBoot(m, o)
}

// requestedBoot returns the boot ID that the target had when the fencing was requested.
func (c *Coordinator) requestedBoot(m callContext, o *op) string {
	if t := c.target(m, o.req.Target); t.wasUpAt(o.bootIDSetAt) {
		return t.BootID
	}
	return o.req.BootID
}

// A condition says how long a command to run a fence device stays valid. The constants are
// ordered from the longest validity to the shortest. For example, whileUnusable lasts longer
// than whileAbsent, because the daemons of a returning node count as usable only some time
// after the node has returned.
type condition int

const (
	always condition = iota
	whileUnusable
	whileAbsent
)

func conditionOf(ifAbsent, ifUnusable bool) condition {
	switch {
	case ifAbsent:
		return whileAbsent
	case ifUnusable:
		return whileUnusable
	}
	return always
}

// longestCondition returns the longest-lasting [condition] among the operation's requests.
func (o *op) longestCondition() condition {
	least := whileAbsent
	for _, r := range o.requests() {
		least = min(least, conditionOf(r.IfAbsent, r.isForOutage()))
	}
	return least
}

// endsWithQuorum reports whether all of the operation's requests are withdrawn when quorum returns.
func (o *op) endsWithQuorum() bool {
	return !slices.ContainsFunc(o.requests(), func(r Request) bool { return !r.IfNoQuorum })
}

// whyUnneeded returns why the fencing request is no longer needed, or "" if it is still needed.
func (r Request) whyUnneeded(t Target) string {
	switch {
	case r.dropped != "":
		return r.dropped
	case r.IfNoQuorum && t.Quorate:
		return "the partition of " + r.Target + " has quorum again"
	case r.IfAbsent && t.Excused != "":
		return t.Excused
	case r.isForOutage():
		return t.Recovered
	case !r.isFromCluster() || r.Action == "on":
	case t.OutOfReach != "":
		return t.OutOfReach
	case t.Unplanned:
		return "the scheduler no longer requires the fencing of " + r.Target
	}
	return ""
}

// isClientPowerOff reports whether a client has asked for the machine to be switched off. Such a request stays
// valid even if the machine reboots.
func (o *op) isClientPowerOff() bool {
	return slices.ContainsFunc(o.requests(), Request.isClientPowerOff)
}

// hasEscaped reports whether a reboot of the target has made the operation ineffective. That is the case if the
// target rebooted after the request was made, and the operation's effect does not persist across reboots.
func (c *Coordinator) hasEscaped(m callContext, o *op) bool {
	return !o.spansBoots() && c.hasRebooted(m, o)
}

// hasRebooted reports whether the target has rebooted since the fencing was requested. It is false
// for an unfencing.
func (c *Coordinator) hasRebooted(m callContext, o *op) bool {
	if o.req.Action == "on" {
		return false
	}
	t := c.target(m, o.req.Target)
	if t.wasUpAt(o.bootIDSetAt) {
		// The target has stayed up since the boot ID was recorded. Do not compare boot IDs, because the request's ID
		// may already have been outdated at that time.
		return false
	}
	if o.req.BootID != "" && t.BootID != "" {
		return t.BootID != o.req.BootID
	}
	return t.BootedAt > o.bootIDSetAt
}

// whyObsolete returns the reason to cancel the operation's current step, or "" if
// the step may run.
func (c *Coordinator) whyObsolete(m callContext, o *op) string {
	l := o.levels[0]
	unfences := o.req.Action == "on" && (o.req.isFromCluster() || l.currentStep().device.Unfences)
	switch {
	case o.superseded, unfences && c.target(m, o.req.Target).Planned:
		return supersededWhy(o.req.Target)
	case unfences && o.req.Epoch != c.log.epoch:
		return "the membership has changed, and another partition may have fenced " + o.req.Target
	case l.currentStep().lenient:
		return "" // The step only restores power.
	case c.hasRebooted(m, o) && !o.isClientPowerOff():
		return o.req.Target + " has restarted since the request, and no device confirmed the fencing"
	case l.hasActed():
		return "" // Once a device has acted, no other reason cancels the level.
	case o.wasRefused && o.req.Epoch != c.log.epoch && !slices.ContainsFunc(o.requests(), isFromClient):
		return "the membership has changed, and another partition may have fenced " + o.req.Target
	case c.standingFor(m, o) == Minority:
		return o.minorityWhy(m)
	case c.isPlanOverdue(m, o):
		return "the DC has not yet decided whether " + o.req.Target + " still has to be fenced"
	}
	return o.whyUnneeded(c.target(m, o.req.Target))
}

// whyUnneeded returns the reason why the operation is no longer needed. It returns "" if any of the operation's
// requests is still needed.
func (o *op) whyUnneeded(t Target) string {
	if slices.ContainsFunc(o.joined, func(r Request) bool { return r.whyUnneeded(t) == "" }) {
		return ""
	}
	return o.req.whyUnneeded(t)
}

func isFromClient(r Request) bool { return !r.isFromCluster() }

func supersededWhy(target string) string { return target + " is being fenced" }

// withdraw ends an obsolete operation. The operation counts as failed, because no device
// has confirmed it.
func (c *Coordinator) withdraw(m callContext, o *op, why string) {
	if o.cause != NoDevice {
		why = joinWhy(o.lastWhy, why)
	}
	o.cause, o.req.Hint = Withdrawn, ""
	c.finish(m, o, why)
}

// setConditions sets the conditions under which the device run r may proceed, such as "only if the target is still
// absent". The node that runs the device checks them.
func (c *Coordinator) setConditions(m callContext, o *op, r *Run) {
	first := !o.levels[0].hasActed()
	if first && c.hasRebooted(m, o) {
		// The target has rebooted. Only a client's power-off request is still valid after a reboot,
		// and it now applies to the new boot.
		o.req.BootID, o.bootIDSetAt = c.target(m, o.req.Target).BootID, m.now
	}
	o.runCondition, o.runRecalled = always, false
	if first {
		o.runCondition = o.longestCondition()
	}
	o.runIfNoQuorum = first && o.endsWithQuorum()
	r.IfNoQuorum = o.runIfNoQuorum
	r.IfAbsent = o.runCondition == whileAbsent
	r.IfUnusable = o.runCondition == whileUnusable
	if first && o.req.Action != "on" && !o.isClientPowerOff() {
		r.BootID = c.requestedBoot(m, o)
	}
}
