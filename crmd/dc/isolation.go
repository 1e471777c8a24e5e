// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
)

// isolationWaitLeft returns how much longer the DC waits for isolated nodes to stop their resources. A node is isolated
// if it may be running in a partition without quorum. A DC without quorum does not wait, because its own partition must
// stop. If fencing is enabled, the DC waits for the fencing instead.
func isolationWaitLeft(v *view.Cluster) time.Duration {
	if v.Options.Bool("stonith-enabled") || (!v.Quorum.Quorate && v.Options.Text("no-quorum-policy") != "ignore") {
		return 0
	}
	var left time.Duration
	for _, r := range v.Nodes.All() {
		if !r.Isolated.Set || v.Now.Mono-r.Isolated.At >= v.Cfg.IsolationLimit {
			continue
		}
		left = max(left, r.Isolated.At+stopTime(v, v.Peers.ByUUID(r.ID), v.NodeState(r.ID))-v.Now.Mono)
	}
	return left
}

// stopTime returns the time that an isolated node is given to stop its resources in sequence.
func stopTime(v *view.Cluster, n *peer.Node, state *etree.Element) time.Duration {
	wait := estimateStops(state)
	for r := range document.All(state, "lrm_resource") {
		// The node stops the resources in its guests before it stops the guests.
		if history.AgentOf(r).IsConnection() && document.Get(r, "container") != "" && history.MayRun(r) {
			wait += estimateStops(v.NodeState(document.ID(r)))
		}
	}
	least := legacyIsolationWait
	if n != nil && n.Sheds {
		least = v.Cfg.Isolation
	}
	wait = max(wait, least)
	return min(wait, v.Cfg.IsolationLimit)
}

// estimateStops estimates how long a node needs to stop its active resources. The stops have not been
// timed, so the estimate is twice the duration of each resource's last operation. A stop is often slower
// than the start: the Filesystem agent, for example, first looks for processes that use the mount.
func estimateStops(state *etree.Element) time.Duration {
	var total time.Duration
	for r := range document.All(state, "lrm_resource") {
		o := history.Last(r)
		if !history.Runs(o) {
			continue
		}
		total += stopOverhead
		if ms, err := strconv.ParseUint(document.Get(o, "exec-time"), 10, 31); err == nil {
			total += 2 * time.Duration(ms) * time.Millisecond
		}
	}
	return total
}

const (
	// legacyIsolationWait is the minimum wait for an isolated node that runs Quorate's first release. Such a node
	// elects its own DC and runs the scheduler before it stops anything.
	legacyIsolationWait = 500 * time.Millisecond
	// stopOverhead allows for recording a stop and starting its agent.
	stopOverhead = 40 * time.Millisecond
)

// graceLeft returns how much longer the DC waits for controllers to return to nodes that are still in
// the ring. A supervisor restarts a dead controller or messaging daemon quickly. Meanwhile the node's
// resources keep running and must not start elsewhere. The node counts as failed only after the grace
// period.
func graceLeft(v *view.Cluster) time.Duration {
	var left time.Duration
	for _, r := range v.Nodes.All() {
		left = max(left, r.GraceLeft(v.Now.Mono, v.Cfg.Grace))
	}
	return left
}

// mergeWait is how long a partition that has gained quorum through a merge waits for the remaining nodes. It covers
// several of the intervals at which rings look for each other.
const mergeWait = 2 * time.Second

// mergeWaitLeft returns how much longer the DC waits for absent nodes that it would otherwise fence. After an outage of
// the whole network, the nodes find each other in steps. The first majority must not fence those that are a moment late.
func mergeWaitLeft(v *view.Cluster) time.Duration {
	left := v.QuorumByMerge.At + mergeWait - v.Now.Mono
	if !v.QuorumByMerge.Set || left <= 0 || !v.Quorum.Quorate || !v.Options.Bool("stonith-enabled") {
		return 0
	}
	if !slices.ContainsFunc(v.Peers.All(), func(n *peer.Node) bool { return !n.Ring && !v.Record(n).ExpectedDown() }) {
		return 0
	}
	return left
}

// isQuorumBehind reports whether the ring has changed within the last quorumTimeout and the quorum
// view still describes an older ring.
func isQuorumBehind(c *view.Cluster) bool {
	return c.Quorum.Ring.Seq < c.Ring.Seq && c.Now.Mono < c.RingSince+quorumTimeout
}
