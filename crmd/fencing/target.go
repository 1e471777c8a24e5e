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
	// Excused says why the node's absence is no longer a reason to fence it, or is "".
	Excused string
	// Quorate is set if the node is a member of a partition that has quorum.
	Quorate bool
}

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

// spansBoots reports whether the effect of the operation outlasts a reboot of the target, as the loss of
// access to storage does. A level that also has a power switch ends one boot, and says nothing about the next.
func (o *op) spansBoots() bool {
	if o.req.Action == "on" {
		return true
	}
	return len(o.levels) > 0 && !slices.ContainsFunc(o.levels[0].steps, func(s step) bool { return !s.device.Unfences })
}

// bootID returns the incarnation that the result of the operation is about.
func (o *op) bootID() string {
	if o.spansBoots() {
		return ""
	}
	return o.req.BootID
}

// ifAbsent reports whether the absence of the target is the only reason for the operation.
func (o *op) ifAbsent() bool {
	return o.req.IfAbsent && !slices.ContainsFunc(o.joined, func(r Request) bool { return !r.IfAbsent })
}

// ifNoQuorum reports whether all requests of the operation end when quorum returns.
func (o *op) ifNoQuorum() bool {
	return o.req.IfNoQuorum && !slices.ContainsFunc(o.joined, func(r Request) bool { return !r.IfNoQuorum })
}

// keepsOff reports whether somebody wants the machine switched off, whichever boot it is in.
func (o *op) keepsOff() bool {
	wantsOff := func(r Request) bool { return r.Action == "off" && !r.own() }
	return wantsOff(o.req) || slices.ContainsFunc(o.joined, wantsOff)
}

// rebooted reports whether the incarnation that the operation is about has been succeeded by another one.
func (c *Coordinator) rebooted(m moment, o *op) bool {
	if o.spansBoots() {
		return false
	}
	t := c.target(m, o.req.Target)
	if o.req.BootID != "" && t.BootID != "" {
		return t.BootID != o.req.BootID
	}
	return t.BootedAt > o.aimedAt
}

// obsolete returns why the present step of the operation must not run, or "" if it may.
func (c *Coordinator) obsolete(m moment, o *op) string {
	l := o.levels[0]
	switch {
	case o.abandoned:
		return abandonedWhy
	case l.present().lenient:
		return "" // The step only restores power.
	case c.rebooted(m, o) && !o.keepsOff():
		return o.req.Target + " has restarted since the request, and no device confirmed the fencing"
	case o.ifNoQuorum() && l.at == 0 && c.target(m, o.req.Target).Quorate:
		return "the partition of " + o.req.Target + " has quorum again"
	case o.ifAbsent() && l.at == 0:
		return c.target(m, o.req.Target).Excused
	}
	return ""
}

// withdraw ends an obsolete operation. It fails, because no device has confirmed it.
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
		// Only a request to switch the machine off gets here. It now applies to the new incarnation.
		o.req.BootID, o.aimedAt = c.target(m, o.req.Target).BootID, m.now
	}
	o.conditional = first && o.ifAbsent()
	r.IfAbsent = o.conditional
	if first && !o.keepsOff() {
		r.BootID = o.bootID()
	}
}
