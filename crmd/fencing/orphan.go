// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
)

// When a ring splits, each partition has a copy of the operations in progress. The partition of the requester
// continues an operation. A partition with quorum also continues the cluster's own operations, but not a client's,
// because the client's partition may tell the client that the request has failed. Any other partition must not
// run a device, because the target may have been fenced already and be back in service.

// A Standing describes whether a partition may act for the whole cluster.
type Standing int

// The standings.
const (
	// Entitled means that the partition has quorum, or is configured to ignore quorum.
	Entitled Standing = iota
	// Undecided means that the quorum view has not caught up with the membership yet.
	Undecided
	// Minority means that the partition has no quorum.
	Minority
)

const orphanedWhy = "this partition has no quorum, and the node that made the request has left it"

// dropClientsOf drops the requests of the clients on a node that has left. If the node returns and a client is
// still waiting, the node repeats the request.
func (o *op) dropClientsOf(node string) {
	for _, r := range o.allRequests() {
		if !r.isFromCluster() && strings.EqualFold(r.Origin, node) {
			r.dropped = clientLeftWhy
		}
	}
}

const clientLeftWhy = "the node that made the request has left"

// ClientAsks reports whether a client has a pending request for the target. It considers only the
// clients on the nodes for which isHere returns true.
func (l *Log) ClientAsks(target string, isHere func(node string) bool) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool {
		return strings.EqualFold(e.Target, target) && !Request{Client: e.Client}.isFromCluster() && isHere(e.Origin)
	})
}

// AwaitsFirstDevice reports whether an operation has been announced and no device has succeeded for it yet. A DC
// of an older release orders the first device before it announces the operation and its requester.
func (l *Log) AwaitsFirstDevice(op string) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool { return e.ID == op }) &&
		!slices.ContainsFunc(l.attemptsOf(op), func(a attempt) bool { return a.answer != nil && a.answer.OK })
}

// standingFor returns whether this partition may begin the operation's current level.
func (c *Coordinator) standingFor(m callContext, o *op) Standing {
	isHere := func(req Request) bool { return m.hasRunner(req.Origin) }
	if c.Standing == nil || o.levels[0].at > 0 || slices.ContainsFunc(o.requests(), isHere) {
		return Entitled
	}
	return c.Standing()
}
