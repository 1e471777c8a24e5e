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

// The laws that hold in every cluster that is broken at random, beside the checker's "nothing
// runs twice" and the certificates.

// Bounds of what may go on for a moment.
const (
	newsTake  = time.Second      // until all controllers of a ring have heard what one has
	twoDCsFor = 10 * time.Second // an election that begins again
)

func (c *cluster) broken(format string, args ...any) {
	if c.lawful {
		c.check.violation = fmt.Sprintf(format, args...)
	}
}

// lasts reports whether something has been the case for longer than a time, as far as
// those saw who asked.
func (c *cluster) lasts(what string, is bool, limit time.Duration) bool {
	since, known := c.since[what]
	switch {
	case !is:
		delete(c.since, what)
	case !known:
		c.since[what] = c.now
	}
	return is && known && c.now-since > limit
}

func (n *simNode) longWithoutQuorum() bool {
	return n.c.lasts(n.name+" without quorum", n.up && n.crm && !n.core.View().Quorate, newsTake)
}

// mayAsk judges what a controller asks of its executor.
func (c *cluster) mayAsk(l *simLRM, op lrmd.Op) {
	n, takes := l.n, op.Action == "start" || op.Action == "promote"
	switch {
	case op.Resource == unmanaged && op.Action != "monitor":
		c.broken("%s of %s on %s, which is not managed", op.Action, op.Resource, n.name)
	case !takes || op.Agent.Class == "stonith" || n.far != nil:
	case n.longWithoutQuorum():
		c.broken("%s of %s on %s, which has no quorum", op.Action, op.Resource, n.name)
	case !n.inGroup:
		c.broken("%s of %s on %s, which is no member", op.Action, op.Resource, n.name)
	}
}

// mayRun judges what an executor begins.
func (c *cluster) mayRun(l *simLRM, op lrmd.Op) {
	what := op.Action + " of " + op.Resource + " on " + l.n.name
	for _, other := range l.runs {
		if other.Resource == op.Resource {
			c.broken("%s during its %s", what, other.Action)
		}
	}
	guest := l.n.far != nil && l.n.far.container != "" // begins empty, and is not probed
	if op.Action == "start" && slices.Contains(all, op.Resource) && l.last[op.Resource] == "" && !guest {
		c.broken("%s, where it was not probed since the boot", what)
	}
	for _, o := range c.orders {
		switch {
		case op.Action == "start" && op.Resource == o.then && l.last[o.first] != o.do:
			c.broken("%s, where the last of %s was a %s", what, o.first, l.last[o.first])
		case op.Action == o.undo && op.Resource == o.first && l.last[o.first] == o.do && l.active[o.then]:
			c.broken("%s, under %s", what, o.then)
		}
	}
}

// oneDCInEachRing is asked again and again.
func (c *cluster) oneDCInEachRing() {
	for i, a := range c.nodes {
		for _, b := range c.nodes[:i] {
			both := a.inGroup && b.inGroup && c.part[a.i] == c.part[b.i] && a.core.dc != nil && b.core.dc != nil
			if what := a.name + " and " + b.name + " are DCs of one ring"; c.lasts(what, both, twoDCsFor) {
				c.broken("%s", what)
			}
		}
	}
}

// nothingIsLeftToDo checks that the policy engine agrees with a cluster at rest.
func (c *cluster) nothingIsLeftToDo() {
	g, _ := decide(document.Clone(c.dc().root), c.time().Wall)
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Kind != graph.PseudoEvent && a.Operation != "clear_failcount" { // an expired count may wait for the next recheck
			c.showCIB()
			c.fatalf("at rest, and a %s is to be done:\n%s", a.Operation, graph.Marshal(g))
		}
	}
}

// allIsWatched checks that each resource has one monitor where it runs, and none elsewhere.
func (c *cluster) allIsWatched() {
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

// fencingsAreKnownToAll checks that the members have the same history of fencing.
func (c *cluster) fencingsAreKnownToAll() {
	d := c.dc()
	for _, n := range c.nodes {
		if diff := cmp.Diff(d.core.FenceHistory(""), n.core.FenceHistory("")); diff != "" {
			c.fatalf("fencings as %s (-) and %s (+) know them\n%s", d.name, n.name, diff)
		}
	}
}
