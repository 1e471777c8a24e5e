// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// Before a group member is assigned, it receives the node scores of all later members. Visiting each later member
// would take quadratic time. Most members do nothing but add their scores, so this file sums those scores in advance.

// A scoreRun summarizes the consecutive plain members that follow a group member. See [rsc.isPlainMember].
type scoreRun struct {
	sum  []score // the total of the scores that these members pass on, indexed by node
	last *rsc    // the last of these members
}

// isPlainMember reports whether the group member's only colocations are those with its two neighbors. Assigning a
// plain member changes neither the scores of other resources nor the availability of nodes.
func (r *rsc) isPlainMember() bool {
	return len(r.thisWith) == 1 && r.thisWith[0].id == memberColocationID &&
		len(r.withThis) == 1 && r.withThis[0].id == memberColocationID && !r.Is(status.IsConnection)
}

// passedScore returns the score that a group member passes to the previous member for a node.
func (r *rsc) passedScore(n *node) score {
	return r.s.bestMatchingScore(r.allowed, r, status.AttrName, n, r)
}

// sumScoreRuns computes the runs of the given members, which are the unassigned part of a group. The runs stay valid
// until a member that is not plain is assigned.
func (s *scheduler) sumScoreRuns(members []*rsc) {
	// A trace lists each member's contribution. With utilization, an assignment can ban other members from nodes.
	if s.in.Trace || s.c.Options.Placement != "default" || !s.simpleNodeNames {
		return
	}
	for i := len(members) - 2; i >= 0; i-- {
		m, next := members[i], members[i+1]
		if !m.isPlainMember() || !next.isPlainMember() || !m.withThis[0].hasInfluence(nil) {
			continue
		}
		// A score that is negative could leave no usable node, which ends the propagation. Such a score is harmless only
		// if the previous member has already ruled the node out.
		if slices.ContainsFunc(s.nodes, func(n *node) bool { return next.passedScore(n) < 0 && m.passedScore(n) > -infinity }) {
			continue
		}
		run := &scoreRun{sum: make([]score, len(s.nodes)), last: next}
		if next.run != nil {
			copy(run.sum, next.run.sum)
			run.last = next.run.last
		}
		for _, n := range s.nodes {
			run.sum[n.Index] = run.sum[n.Index].Add(next.passedScore(n))
		}
		m.run = run
	}
}

func dropScoreRuns(members []*rsc) {
	for _, m := range members {
		m.run = nil
	}
}

// addRunScores adds the scores of the member's run to a table that already includes the member's own scores. It
// returns the last member whose scores the table includes.
func (r *rsc) addRunScores(t scoreTable) *rsc {
	// Scores saturate, so the order of the additions matters if a negative score is finite.
	if r.run == nil || slices.ContainsFunc(t, func(a *nodeScore) bool { return a != nil && a.score < 0 && a.score > -infinity }) {
		return r
	}
	for i, a := range t {
		if a != nil {
			a.add(r.run.sum[i], nil)
		}
	}
	return r.run.last
}
