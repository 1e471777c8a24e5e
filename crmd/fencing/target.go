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
	// UpSince is a time at which the node's latest boot is known to have been running.
	// That boot may have begun earlier. UpSince is valid only if HasUpSince is set.
	UpSince    time.Duration
	HasUpSince bool
	// Excused is the reason why the node's absence no longer justifies fencing it, or ""
	// if there is no such reason.
	Excused string
	// Recovered is the reason why a daemon outage no longer justifies fencing the node, or
	// "" if there is no such reason.
	Recovered string
	// Quorate is set if the node is a member of a partition that has quorum.
	Quorate bool
}

// wasUpAt reports whether the node's latest boot is known to have begun before the given time.
func (t Target) wasUpAt(at time.Duration) bool { return t.HasUpSince && t.UpSince < at }

// Withdrawn reports whether the operation ended because the reason for it no longer held.
func (e Event) Withdrawn() bool { return e.Cause == string(Withdrawn) }

func (c *Coordinator) target(m moment, name string) Target {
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

// spansBoots reports whether the operation stays in effect after the target reboots. That
// is true of unfencing, and of a level that only cuts off storage access. A level that
// includes a power switch applies to only one boot of the target.
func (o *op) spansBoots() bool {
	if o.req.Action == "on" {
		return true
	}
	return len(o.levels) > 0 && !slices.ContainsFunc(o.levels[0].steps, func(s step) bool { return !s.device.Unfences })
}

// bootID returns the boot of the target to which an operation's result applies.
func (c *Coordinator) bootID(m moment, o *op) string {
	if o.spansBoots() {
		return ""
	}
	if t := c.target(m, o.req.Target); t.wasUpAt(o.aimedAt) {
		return t.BootID
	}
	return o.req.BootID
}

// A condition says when the node running a fence device must cancel the run. The values
// are ordered from the longest-lasting condition to the shortest. For example, an absent
// node rejoins before, or at the same time as, its daemons count as recovered.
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

// Method condition returns the longest-lasting [condition] among the operation's
// requests.
func (o *op) condition() condition {
	least := conditionOf(o.req.IfAbsent, o.req.ifUnusable())
	for _, r := range o.joined {
		least = min(least, conditionOf(r.IfAbsent, r.ifUnusable()))
	}
	return least
}

// lapsed returns why the reason for the request no longer holds, or "" if it still does.
func (r Request) lapsed(t Target) string {
	switch {
	case r.IfNoQuorum && t.Quorate:
		return "the partition of " + r.Target + " has quorum again"
	case r.IfAbsent:
		return t.Excused
	case r.ifUnusable():
		return t.Recovered
	}
	return ""
}

// keepsOff reports whether a client has asked for the machine to be switched off. Such a request applies to any
// boot.
func (o *op) keepsOff() bool {
	wantsOff := func(r Request) bool { return r.Action == "off" && !r.own() }
	return wantsOff(o.req) || slices.ContainsFunc(o.joined, wantsOff)
}

// Method rebooted reports whether the target has rebooted since the fencing was
// requested.
func (c *Coordinator) rebooted(m moment, o *op) bool {
	if o.spansBoots() {
		return false
	}
	t := c.target(m, o.req.Target)
	if t.wasUpAt(o.aimedAt) {
		return false // The boot IDs may still differ, if the request was made before this DC learned the current ID.
	}
	if o.req.BootID != "" && t.BootID != "" {
		return t.BootID != o.req.BootID
	}
	return t.BootedAt > o.aimedAt
}

// Method obsolete returns the reason to cancel the operation's current step, or "" if
// the step may run.
func (c *Coordinator) obsolete(m moment, o *op) string {
	l := o.levels[0]
	switch {
	case o.abandoned:
		return abandonedWhy
	case o.superseded:
		return o.req.Target + " is being fenced"
	case l.present().lenient:
		return "" // The step only restores power.
	case c.rebooted(m, o) && !o.keepsOff():
		return o.req.Target + " has restarted since the request, and no device confirmed the fencing"
	case l.at > 0:
		return "" // Once the first step of a level has run, the level is completed.
	}
	t := c.target(m, o.req.Target)
	if slices.ContainsFunc(o.joined, func(r Request) bool { return r.lapsed(t) == "" }) {
		return ""
	}
	return o.req.lapsed(t)
}

// withdraw ends an obsolete operation. The operation counts as failed, because no device
// has confirmed it.
func (c *Coordinator) withdraw(m moment, o *op, why string) {
	if o.cause != NoDevice {
		why = joinWhy(o.lastWhy, why)
	}
	o.cause, o.req.Hint = Withdrawn, ""
	c.finish(m, o, why)
}

// setConditions adds the conditions that the node running the device has to check.
func (c *Coordinator) setConditions(m moment, o *op, r *Run) {
	first := o.levels[0].at == 0
	if first && c.rebooted(m, o) {
		// Only a request to switch the machine off gets here after a reboot. Apply it to
		// the target's new boot.
		o.req.BootID, o.aimedAt = c.target(m, o.req.Target).BootID, m.now
	}
	o.runCondition = always
	if first {
		o.runCondition = o.condition()
	}
	r.IfAbsent = o.runCondition == whileAbsent
	r.IfUnusable = o.runCondition == whileUnusable
	if first && !o.keepsOff() {
		r.BootID = c.bootID(m, o)
	}
}
