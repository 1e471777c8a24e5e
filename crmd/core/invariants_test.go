// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// This file checks invariants during the random simulations. Other files check that no
// resource is active twice and that certificates are valid.

// These constants say how long a temporary violation of an invariant is tolerated.
const (
	propagationTime = time.Second      // long enough for all controllers of a ring to receive a change
	maxTwoDCTime    = 10 * time.Second // long enough for an election that restarts
)

func (c *cluster) reportViolation(format string, args ...any) {
	if c.checksInvariants {
		c.check.violation = fmt.Sprintf(format, args...)
	}
}

// hasLasted reports whether a condition has been continuously true for longer than
// limit.
func (c *cluster) hasLasted(what string, is bool, limit time.Duration) bool {
	since, known := c.since[what]
	switch {
	case !is:
		delete(c.since, what)
	case !known:
		c.since[what] = c.now
	}
	return is && known && c.now-since > limit
}

func (n *simNode) hasLongLackedQuorum() bool {
	return n.c.hasLasted(n.name+" without quorum", n.up && n.crm && !n.core.View().Quorate, propagationTime)
}

// checkMayRequest reports a violation if a controller asks its executor for an operation that is not allowed, such
// as a start on a node without quorum.
func (c *cluster) checkMayRequest(l *simLRM, op lrmd.Op) {
	n, takes := l.n, op.Action == "start" || op.Action == "promote"
	switch {
	case op.Resource == unmanaged && op.Action != "monitor":
		c.reportViolation("%s of %s on %s, which is not managed", op.Action, op.Resource, n.name)
	case !takes || op.Agent.Class == "stonith" || n.far != nil:
	case n.hasLongLackedQuorum():
		c.reportViolation("%s of %s on %s, which has no quorum", op.Action, op.Resource, n.name)
	case !n.inGroup:
		c.reportViolation("%s of %s on %s, which is not a member", op.Action, op.Resource, n.name)
	}
}

// checkMayRun reports a violation if an executor begins an operation that is not allowed, such as a start that
// breaks an order constraint.
func (c *cluster) checkMayRun(l *simLRM, op lrmd.Op) {
	what := op.Action + " of " + op.Resource + " on " + l.n.name
	for _, other := range l.runs {
		if other.Resource == op.Resource {
			c.reportViolation("%s during its %s", what, other.Action)
		}
	}
	// A guest node runs no resources when it boots, so the cluster does not probe it.
	guest := l.n.far != nil && l.n.far.container != ""
	if op.Action == "start" && slices.Contains(all, op.Resource) && l.last[op.Resource] == "" && !guest {
		c.reportViolation("%s, where it was not probed since the boot", what)
	}
	for _, o := range c.orders {
		switch {
		case op.Action == "start" && op.Resource == o.then && l.last[o.first] != o.do:
			c.reportViolation("%s, where the last of %s was a %s", what, o.first, l.last[o.first])
		case op.Action == o.undo && op.Resource == o.first && l.last[o.first] == o.do && l.active[o.then]:
			c.reportViolation("%s, under %s", what, o.then)
		}
	}
}

// checkOneDCPerRing checks that no ring has two DCs for long. It is called periodically.
func (c *cluster) checkOneDCPerRing() {
	for i, a := range c.nodes {
		for _, b := range c.nodes[:i] {
			both := a.inGroup && b.inGroup && c.part[a.i] == c.part[b.i] && a.core.dc != nil && b.core.dc != nil
			if what := a.name + " and " + b.name + " are DCs of one ring"; c.hasLasted(what, both, maxTwoDCTime) {
				c.reportViolation("%s", what)
			}
		}
	}
}

// checkNoActionsPlanned checks that the scheduler plans no actions for a settled cluster.
func (c *cluster) checkNoActionsPlanned() {
	g, _ := runScheduler(document.Clone(c.dc().root), c.time().Wall)
	for _, s := range g.Synapses {
		// Ignore clear_failcount, because an expired fail count may remain until the next cluster recheck.
		if a := s.Actions[0]; a.Kind != graph.PseudoEvent && a.Operation != "clear_failcount" {
			c.showCIB()
			c.fatalf("the cluster is idle, but the scheduler plans a %s:\n%s", a.Operation, graph.Marshal(g))
		}
	}
}

// checkMonitors checks that each resource has one recurring monitor where it runs, and none
// elsewhere.
func (c *cluster) checkMonitors() {
	for _, n := range slices.Concat(c.nodes, c.remotes) {
		monitors := map[string]int{}
		for _, op := range n.lrm.snapshot().Recurring {
			monitors[op.Resource]++
		}
		for _, r := range append([]string{cloned}, all...) {
			if n.up && (monitors[r] > 1 || monitors[r] == 1 != n.lrm.active[r]) {
				c.fatalf("%s on %s: active %t, with %d monitors", r, n.name, n.lrm.active[r], monitors[r])
			}
		}
	}
}

// checkSameFencingHistory checks that all members have the same fencing history.
func (c *cluster) checkSameFencingHistory() {
	d := c.dc()
	for _, n := range c.nodes {
		if diff := cmp.Diff(d.core.FenceHistory(""), n.core.FenceHistory("")); diff != "" {
			c.fatalf("fencings as %s (-) and %s (+) know them\n%s", d.name, n.name, diff)
		}
	}
}
