// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
)

// isolationWaitLeft returns how much longer the DC waits for isolated nodes to stop their resources. A node is
// isolated if it might be running in a partition without quorum. The result is 0 if fencing is enabled, because
// the DC then waits for the fencing instead. The result is also 0 if the DC's own partition must stop its
// resources. That is the case if the partition has no quorum and no-quorum-policy is not "ignore".
func isolationWaitLeft(v *view.Cluster) time.Duration {
	if v.Options.Bool("stonith-enabled") || (!v.Quorum.Quorate && v.Options.Text("no-quorum-policy") != "ignore") {
		return 0
	}
	var left time.Duration
	for _, n := range v.Peers.All() {
		if !n.Isolated.Set || v.Now.Mono-n.Isolated.At >= v.Cfg.IsolationLimit {
			continue
		}
		left = max(left, n.Isolated.At+stopTime(v, v.NodeState(n.UUID()))-v.Now.Mono)
	}
	return left
}

// stopTime returns how long the DC allows an isolated node for stopping its resources one after another.
func stopTime(v *view.Cluster, state *etree.Element) time.Duration {
	wait := estimateStops(state)
	for r := range document.All(state, "lrm_resource") {
		// The node stops the resources in its guests before it stops the guests.
		if history.AgentOf(r).IsConnection() && document.Get(r, "container") != "" && history.MayRun(r) {
			wait += estimateStops(v.NodeState(document.ID(r)))
		}
	}
	wait = max(wait, v.Cfg.Isolation)
	return min(wait, v.Cfg.IsolationLimit)
}

// estimateStops estimates how long a node needs to stop its active resources. The real durations of the stops are
// unknown, so each stop is assumed to take twice as long as the resource's last operation. A stop is often slower
// than a start. The Filesystem agent, for example, first looks for processes that use the mount.
func estimateStops(state *etree.Element) time.Duration {
	var total time.Duration
	for r := range document.All(state, "lrm_resource") {
		if !history.MayRun(r) {
			continue
		}
		total += stopOverhead
		if ms, err := strconv.ParseUint(document.Get(history.Last(r), "exec-time"), 10, 31); err == nil {
			total += 2 * time.Duration(ms) * time.Millisecond
		}
	}
	return total
}

// stopOverhead is the time allowed for recording a stop operation and launching its resource agent.
const stopOverhead = 40 * time.Millisecond

// graceLeft returns how much longer the DC waits for controllers to return to nodes that are still in
// the ring. A supervisor restarts a dead controller or messaging daemon quickly. Meanwhile the node's
// resources keep running and must not start elsewhere. The node counts as failed only after the grace
// period.
func graceLeft(v *view.Cluster) time.Duration {
	var left time.Duration
	for _, n := range v.Peers.All() {
		left = max(left, v.GraceLeft(n))
	}
	return left
}

// mergeWait returns how long a partition that has gained quorum through a merge waits for the remaining nodes. The wait
// is at least two seconds, which gives separate rings several chances to discover each other. The wait is also long
// enough for a ring to form again. If several rings try to merge at once, a ring can lose its commit token, time out
// and have to form again.
func mergeWait(v *view.Cluster) time.Duration { return max(2*time.Second, v.Timeouts.Reform()) }

// mergeWaitLeft returns how much longer the DC waits for absent nodes that it would otherwise fence. After an
// outage of the whole network, the nodes do not all reconnect at the same time. The first partition that has
// quorum must not fence nodes that reconnect a moment later.
func mergeWaitLeft(v *view.Cluster) time.Duration {
	left := v.QuorumByMerge.At + mergeWait(v) - v.Now.Mono
	if !v.QuorumByMerge.Set || left <= 0 || !v.Quorum.Quorate || !v.Options.Bool("stonith-enabled") || !v.MissesNode() {
		return 0
	}
	return left
}

// isQuorumBehind reports whether the DC is still waiting for quorum information about a new ring. The wait ends when
// the information arrives, or when quorumTimeout has passed since the ring formed.
func isQuorumBehind(c *view.Cluster) bool {
	return c.Quorum.Ring.Seq < c.Ring.Seq && c.Now.Mono < c.RingSince+quorumTimeout
}
