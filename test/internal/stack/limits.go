// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"
)

// Some known limits of docs/operations/guarantees.md depend on the outcome of a race, so a generator cannot avoid them
// without giving up splits altogether. The checkers report them like any other failure, and this file recognizes them.

// Each of these values of [Failure.Limit] stands for one entry under "Known limits".
const (
	limitRestartAfterSplit = "a node that returns from a split can be unfenced although no device acted"
	limitForgottenCutOff   = "with two_node, a node can count as unfenced if its peer's crmd restarted during the split"
)

// A limitStatus holds the facts about a machine that decide whether a known limit applies.
type limitStatus struct {
	splitEndedAt time.Duration // when the node last returned to a ring from the smaller side of a split
	cutOffBy     *controller   // the controller that cut the node off, until the two nodes are in one ring again
	forgotten    bool          // that controller ended before then, and the node has not been unfenced since
}

// noteReturns records which nodes return from a split when rings merge.
func (w *world) noteReturns(r *ring, previous map[*bus]*ring) {
	for _, b := range r.members {
		companions := slices.DeleteFunc(slices.Clone(r.members), func(o *bus) bool { return previous[o] != previous[b] })
		if len(companions) == len(r.members) {
			return
		}
		st := &b.m.limits
		if !w.isMajority(len(companions)) {
			st.splitEndedAt = w.now
		}
		if st.cutOffBy != nil && w.cfg.twoNode() {
			st.forgotten, st.cutOffBy = !st.cutOffBy.alive(), nil
		}
	}
}

// limitOfRestart returns the known limit that explains a needless restart of a service that began at the given
// time, or "".
func (m *machine) limitOfRestart(startedAt time.Duration) string {
	if m.limits.splitEndedAt > startedAt {
		return limitRestartAfterSplit
	}
	return ""
}

// limitOfMissingDisks returns the known limit that explains why a member has no disks, or "".
func (m *machine) limitOfMissingDisks() string {
	if m.limits.forgotten && !m.hasDisks() {
		return limitForgottenCutOff
	}
	return ""
}

// limitOfRecovery returns the known limit that explains why a resource is not recovered, or "". The cluster
// believes that a resource works if it runs on a member without disks.
func (w *world) limitOfRecovery(resource string) string {
	for _, m := range w.nodes {
		runs := func(s *service) bool { return s.spec.name == resource }
		if limit := m.limitOfMissingDisks(); limit != "" && slices.ContainsFunc(m.sortedServices(), runs) {
			return limit
		}
	}
	return ""
}
