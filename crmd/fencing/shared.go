// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// This file decides when a request shares the result of an operation that is already in progress.

// join makes a request share the result of the operation.
func (o *op) join(m callContext, req Request) {
	req.joinedAt = m.now
	o.joined = append(o.joined, req)
}

// WouldShare reports whether a request would share the result of an operation in progress instead of beginning its own.
func (c *Coordinator) WouldShare(req Request) bool {
	return c.findEquivalent(callContext{}, req) != nil
}

// findEquivalent finds a fencing operation in progress that satisfies the request. It returns
// nil if there is none. An operation does not qualify if the target has rebooted since the
// operation was requested. For the cluster's own requests, "off" and "reboot" are equivalent.
func (c *Coordinator) findEquivalent(m callContext, req Request) (found *op) {
	for _, o := range c.sortedOps() {
		switch {
		case !strings.EqualFold(o.req.Target, req.Target):
		case req.isClientPowerOff() && o.req.Action == "reboot":
			// Operation o is a reboot that will switch the machine on again. The request therefore must not share a
			// power-off that began before o.
			found = nil
		case found == nil && !c.hasEscaped(m, o) && o.req.satisfies(req) && !c.isTooLateToShare(m, o, req):
			found = o
		}
	}
	return found
}

// satisfies reports whether executing the request r also fulfills a second request for the same target. For
// example, an "on" request from a client does not fulfill an unfencing request from the cluster. The client's
// request might only switch the power on, without unfencing the node.
func (r Request) satisfies(other Request) bool {
	switch {
	case !other.isFromCluster():
		return r.Action == other.Action
	case other.Action == "on":
		return r.Action == "on" && r.isFromCluster()
	}
	return r.Action != "on"
}

// isTooLateToShare reports whether a client's request arrives too late to share operation o. It is too late if the
// target might already have booted again. The client would then want the new boot to be fenced, but the operation
// fences only the previous boot. Boot IDs cannot detect this case: a machine can boot before the fence agent
// answers, and its new boot ID is unknown until its controller has started.
//
// The method returns false for the cluster's own requests. Those requests only have to ensure that no resources
// are running, and a machine cannot start resources until its controller has started. The method also returns
// false for a request that was already sharing the operation under a former DC.
func (c *Coordinator) isTooLateToShare(m callContext, o *op, req Request) bool {
	if req.isFromCluster() || req.joinedAt > 0 || o.spansBoots() || len(o.levels) == 0 {
		return false
	}
	if o.levels[0].isPastPowerOff() {
		return true // The power is being restored.
	}
	runs := c.log.attemptsOf(o.req.ID)
	return len(runs) > 0 && c.target(m, o.req.Target).EnteredAt > runs[0].began
}

// hasMissedItsBoot reports whether a client's request was merged into operation o after the
// target had already rebooted. The client then wants the new boot to be fenced, but o applies
// only to the previous boot. The DC might learn of the reboot only later, when the target's
// controller reports its uptime.
func (c *Coordinator) hasMissedItsBoot(m callContext, o *op, req Request) bool {
	return !req.isFromCluster() && req.joinedAt > 0 && c.hasEscaped(m, o) && c.target(m, req.Target).wasUpAt(req.joinedAt)
}
