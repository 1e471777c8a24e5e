// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles instances of an interleaved clone or bundle that have no partner. A
// partner is the instance of the prerequisite on the same node. An instance without a partner
// cannot start or be promoted.
//
// The scheduler notices a missing partner only when it applies the orderings, which is after
// it has chosen nodes and roles. By then, it may have chosen the instance for promotion or
// colocated other resources with it. Pacemaker keeps those choices. In a Quorate cluster, the
// scheduler runs another round and chooses a different instance.

// A strandedTask is a start or promotion of a clone instance that cannot run on a particular node. The reason is an
// interleaved ordering whose prerequisite has no matching instance on that node.
type strandedTask struct{ instance, node, task string }

// strandedTasks holds the starts and promotions that earlier scheduling rounds found to be impossible. If a later
// round shows that a task can run after all, its map entry is set to false permanently.
type strandedTasks map[strandedTask]bool

// isStranded reports whether an earlier round found that the task cannot run on the instance's assigned node.
func (r *rsc) isStranded(task string) bool {
	if len(r.s.stranded) == 0 {
		return false
	}
	n := r.assignedTo().on()
	return n != nil && r.s.stranded[strandedTask{r.ID, n.Name, task}]
}

// destination returns the node on which an instance will run, or nil.
func (r *rsc) destination() *nodeScore {
	if r.isStranded(taskStart) {
		return nil
	}
	return r.assignedTo()
}

// canBePromoted reports whether the interleaved orderings allow an instance to be promoted. For an
// instance inside a bundle, it checks the instance's container, because the bundle's orderings apply to
// the container.
func (r *rsc) canBePromoted(on *node) bool {
	if r.isInBundleOn(on) {
		r = r.s.of[on.Connection.Launcher]
	}
	return !r.isStranded(taskStart) && !r.isStranded(taskPromote)
}

// A missingPartner records that an instance cannot be started or promoted in the current scheduling round. An
// interleaved ordering requires a matching instance of another clone on the same node, and there is none.
type missingPartner struct {
	instance *rsc
	node     *node
	task     string
}

// notePartnerMissing records that an interleaved ordering keeps this instance from being started or promoted, because
// the prerequisite will not have the required role on the same node.
func (r *rsc) notePartnerMissing(task string, rel relation) {
	if task != taskStart && task != taskPromote || rel&(relUnrunnableFirstBlocks|relFirstImpliesThen|relAsymmetric) == 0 {
		return
	}
	m := missingPartner{r, r.assignedTo().on(), task}
	if m.node != nil && r.s.c.IsRunByQuorate() {
		r.s.missingPartners[m] = true
	}
}

// updateStrandedTasks updates s.stranded, the set of starts and promotions that interleaved orderings make
// impossible. It reports whether the update could affect the choice of nodes or roles, in which case the scheduler
// must run another round.
func (s *scheduler) updateStrandedTasks() (again bool) {
	found := map[strandedTask]bool{}
	for m := range s.missingPartners { // any order: the instances are independent of each other
		if m.instance.assignedTo() == nil {
			m.task = taskStart // the ordering has unassigned the instance, so it cannot even start
		}
		if m.keepsRole() {
			continue
		}
		key := strandedTask{m.instance.ID, m.node.Name, m.task}
		found[key] = true
		if _, known := s.stranded[key]; !known {
			s.stranded[key], again = true, again || m.affectsChoices()
		}
	}
	for key, stranded := range s.stranded { // any order: the tasks are independent of each other
		r := s.of[s.c.FindResource(key.instance, status.MatchExact)]
		if stranded && !found[key] && r != nil && r.isStranded(key.task) && r.assignedTo().node.Name == key.node {
			s.stranded[key], again = false, true
		}
	}
	return again
}

// keepsRole reports whether the instance already has the role that m.task leads to (Started or Promoted), and keeps
// that role throughout the transition.
func (m missingPartner) keepsRole() bool {
	r := m.instance
	if m.task == taskPromote {
		r = r.roleRsc()
	}
	return slices.ContainsFunc(r.primitives(), func(p *rsc) bool {
		has := p.activeOn(m.node)
		if m.task == taskPromote {
			has = p.Role == status.RolePromoted
		}
		return has && !slices.ContainsFunc(p.findTask(inverse[m.task], nil, false), (*action).belongsInGraph)
	})
}

// affectsChoices reports whether the scheduler might decide differently if it knew that this instance cannot be
// started or promoted. That is the case if the instance may have been chosen for promotion, or if other resources are
// colocated with its clone.
func (m missingPartner) affectsChoices() bool {
	if m.task == taskPromote {
		return m.instance.roleRsc().State(false) == status.RolePromoted
	}
	return m.instance.roleRsc().top().Is(status.Promotable) || len(m.instance.parent.withThis) > 0
}
