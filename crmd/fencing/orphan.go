// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
	"time"
)

// When a ring splits, each partition has a copy of the fencing operations in progress. This file decides which
// partition continues an operation:
//
//   - The requester's partition continues the operation. However, that partition needs quorum in order to cut an
//     absent node off from storage or the network. The absent node keeps running in another partition, which would
//     not know that the node has to be unfenced.
//   - A partition with quorum continues the operation if the cluster itself requested the fencing. The partition
//     drops a request from a client in another partition, because that client might already have been told that the
//     request failed.
//   - Any other partition must not run a device, because the target might already have been fenced and be back in
//     service.

// A Standing describes whether a partition may act for the whole cluster.
type Standing int

// These are the possible values of a [Standing].
const (
	// Entitled means that the partition has quorum, or is configured to ignore quorum.
	Entitled Standing = iota
	// Undecided means that the operation has to wait. Either the quorum view does not reflect the current
	// membership yet, or the partition is waiting for quorum to return; see quorumWait.
	Undecided
	// Minority means that the partition has no quorum.
	Minority
)

// minorityWhy returns why a partition without quorum must not continue the operation.
func (o *op) minorityWhy(m callContext) string {
	if o.cutsOffAbsentNode(m) {
		return "this partition has no quorum, and " + o.req.Target + " may be in a quorate partition and still using its disks"
	}
	return "this partition has no quorum, and the node that made the request has left the partition"
}

// cutsOffAbsentNode reports whether the current level revokes the storage or network access of a node outside this
// partition.
func (o *op) cutsOffAbsentNode(m callContext) bool {
	revokes := func(s step) bool { return s.device.Unfences && s.action != "on" }
	return slices.ContainsFunc(o.levels[0].steps, revokes) && !m.hasRunner(o.req.Target)
}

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

// ClientAsks reports whether a client has a pending request for the target. It considers only
// clients that run on a node for which isHere returns true.
func (l *Log) ClientAsks(target string, isHere func(node string) bool) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool {
		return strings.EqualFold(e.Target, target) && !Request{Client: e.Client}.isFromCluster() && isHere(e.Origin)
	})
}

// ClientAsksForPowerOff reports whether a client has a pending request to switch the target off.
func (l *Log) ClientAsksForPowerOff(target string) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool {
		return strings.EqualFold(e.Target, target) && e.IsClientPowerOff()
	})
}

// AwaitsFirstDevice reports whether an operation is pending and none of its devices has succeeded yet. Heuristic
// devices are ignored. The method returns false if this node has not seen the operation announced.
func (l *Log) AwaitsFirstDevice(op string, isHeuristic func(device string) bool) bool {
	return slices.ContainsFunc(l.pendingOps(), func(e Event) bool { return e.ID == op }) &&
		!slices.ContainsFunc(l.attemptsOf(op), func(a attempt) bool { return a.answer != nil && a.answer.OK && !isHeuristic(a.Device) })
}

// quorumWait is how long a partition without quorum waits for quorum before it fails a client's request. The wait
// applies only to a request to revoke the storage access of an absent node. The partition with quorum might be
// executing the same request. If the two partitions merge during the wait, the client receives the result from the
// partition with quorum.
const quorumWait = 30 * time.Second

// standingFor decides whether this partition may continue a fencing operation; see [Standing].
// The first of these rules that applies gives the answer:
//   - An operation that is partway through a fencing level may continue.
//   - An operation that a controller in this partition requested may continue.
//     ([Target.OutOfReach] restricts such requests separately.)
//   - An operation that a client in this partition requested may continue, but needs quorum
//     if it revokes an absent node's access to storage or the network.
//   - Any other operation needs quorum.
func (c *Coordinator) standingFor(m callContext, o *op) Standing {
	here := slices.DeleteFunc(o.requests(), func(req Request) bool { return !m.hasRunner(req.Origin) })
	switch {
	case c.Standing == nil, o.levels[0].hasActed(), slices.ContainsFunc(here, Request.isFromCluster):
		return Entitled
	case len(here) == 0:
	case !o.cutsOffAbsentNode(m):
		return Entitled
	case c.Standing() == Minority && m.now < o.began+quorumWait:
		return Undecided
	}
	return c.Standing()
}
