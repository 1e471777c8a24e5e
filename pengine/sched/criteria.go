// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// applyHealth converts node health scores to location constraints.
func (s *scheduler) applyHealth() {
	o := &s.c.Options
	if o.HealthStrategy == "none" {
		return
	}
	var base score
	if o.HealthStrategy == "progressive" {
		base, _ = s.c.ParseScore(o.Text("node-health-base"), 0)
	}
	for _, n := range s.nodes {
		health := s.c.HealthScore(n, base)
		if health == 0 {
			continue
		}
		for _, r := range s.rscs {
			if health < 0 && r.allowsUnhealthyNodes() {
				continue
			}
			s.newLocation(o.HealthStrategy, r, "", []place{{n, health}}).kind = CauseHealth
		}
	}
}

// allowsUnhealthyNodes reports whether a top-level resource ignores negative health scores. A guest's connection does so if
// its container does, because it would otherwise take the container away from the node.
func (r *rsc) allowsUnhealthyNodes() bool {
	const name = "allow-unhealthy-nodes"
	return value.True(r.Meta[name]) || r.Is(status.IsConnection) && r.launcher != nil && value.True(r.launcher.top().Meta[name])
}

// applyNodeCriteria applies the node scores that are known before any resource has been
// assigned. They come from shutdown locks, location constraints, stickiness, migration
// thresholds, exclusive discovery, and anti-colocations with resources that cannot move.
func (s *scheduler) applyNodeCriteria() {
	if s.c.Options.ShutdownLock {
		for _, r := range s.rscs {
			r.v.shutdownLock()
		}
	}
	for _, l := range slices.Backward(s.locations) {
		l.rsc.v.applyLocation(l)
	}
	for _, r := range s.rscs {
		r.applyStickiness()
		r.avoidImmovableDependents()
	}
	var withoutFailures []*node
	for _, n := range s.nodes {
		if !n.HasFailCounts() {
			withoutFailures = append(withoutFailures, n)
			continue
		}
		for _, r := range s.rscs {
			r.applyThreshold(n)
			r.applyExclusive(n)
		}
	}
	for _, r := range s.rscs { // in this order, the loops read each score table sequentially
		r.applyExclusive(withoutFailures...)
	}
	s.holdMovesUntilUnfenced()
}

func (r *rsc) applyStickiness() {
	for _, k := range r.children {
		k.applyStickiness()
	}
	if len(r.children) > 0 || !r.Is(status.Managed) || r.Stickiness < 1 || len(r.ActiveOn) != 1 {
		return
	}
	n := r.ActiveOn[0]
	if !r.s.c.Options.SymmetricCluster && r.allowed.get(n) == nil {
		return
	}
	r.adjustScore(n, r.Stickiness, r.s.cause(CauseStickiness, "", nil))
}

// applyThreshold bans a resource from a node on which it has reached its migration threshold.
func (r *rsc) applyThreshold(n *node) {
	for _, k := range r.children {
		k.applyThreshold(n)
	}
	if len(r.children) > 0 || len(r.findTask(taskClear, n, true)) > 0 {
		return
	}
	if f := r.resourceOverThreshold(n); f != nil {
		f.adjustScore(n, -infinity, r.s.cause(CauseFailCount, "", r))
	}
}

// resourceOverThreshold checks whether r has reached its migration threshold on a node. If so, it
// returns the resource to ban from the node, which is r itself or its top-level ancestor. Otherwise, it
// returns nil.
func (r *rsc) resourceOverThreshold(n *node) *rsc {
	if r.MigrationThreshold == 0 || r.Is(status.IgnoreFailure) {
		return nil
	}
	count, _ := r.s.c.FailCount(n, r.Resource, status.FailEffective|status.FailLaunched, nil)
	if count <= 0 || count < r.MigrationThreshold {
		return nil
	}
	if r.Is(status.Unique) {
		return r
	}
	return r.top()
}

func (r *rsc) applyExclusive(nodes ...*node) {
	if !r.Is(status.ExclusiveProbes) && !r.top().Is(status.ExclusiveProbes) {
		return
	}
	for _, k := range r.children {
		k.applyExclusive(nodes...)
	}
	why := r.s.cause(CauseDiscovery, "", nil)
	for _, n := range nodes {
		if a := r.allowed.peek(n); a != nil && a.probe != status.ProbeExclusive {
			r.ruleOut(n, why)
		}
	}
}

// applyShutdownLock implements shutdown-lock: while a resource's node is shut down, the
// resource is banned from all other nodes.
func (r *rsc) applyShutdownLock() {
	if r.Any(status.FenceDevice | status.IsConnection) {
		return
	}
	if r.LockNode != nil {
		if len(r.ActiveOn) > 0 {
			r.taskAction(taskLRMDelete, r.LockNode, false)
			r.LockNode, r.LockTime = nil, time.Time{}
		}
	} else if len(r.ActiveOn) == 1 {
		if n := r.ActiveOn[0]; n.Shutdown && !n.Unclean {
			r.LockNode, r.LockTime = n, r.s.shutdownTime(n)
		}
	}
	if n := r.LockNode; n != nil && n.Remote && (n.Connection == nil || n.Connection.Is(status.Removed)) && r.s.c.IsRunByQuorate() {
		// Drop the shutdown lock. The remote node was removed from the configuration, so it will never rejoin.
		r.LockNode, r.LockTime = nil, time.Time{}
	}
	if r.LockNode == nil {
		return
	}
	if ms := r.s.c.Options.ShutdownLockLimitMS; ms > 0 {
		r.s.c.Recheck(r.LockTime.Add(time.Duration(seconds(ms)+1) * time.Second))
	}
	for _, n := range r.s.nodes {
		if n != r.LockNode {
			r.adjustScore(n, -infinity, r.s.cause(CauseLock, r.LockNode.Name, nil))
		}
	}
}

func (s *scheduler) shutdownTime(n *node) time.Time {
	v, err := strconv.ParseInt(strings.TrimSpace(n.Attrs["shutdown"]), 10, 64)
	if err != nil || v == 0 {
		return s.c.Now
	}
	return time.Unix(v, 0)
}
