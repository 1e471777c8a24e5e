// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// Orders are applied after nodes and roles have been chosen. Only then does it turn out that an instance of an
// interleaved clone or bundle lacks a partner, so that it cannot start or be promoted. Pacemaker may have chosen
// that instance for promotion by then, or placed other resources beside it. For a CIB that comes from a Quorate
// cluster, the stages run again, and those choices avoid the instance.

// A strandedTask is the start or promotion of an instance on a node where an interleaved order rules it out.
type strandedTask struct{ instance, node, task string }

// strandedTasks holds the findings of the earlier rounds. A task has the value false if a later round showed
// that it can run after all. It then keeps that value.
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

// canBePromoted reports whether the interleaved orders allow the promotion of an instance. Those of a bundle
// apply to the instance's container.
func (r *rsc) canBePromoted(on *node) bool {
	if r.isInBundleOn(on) {
		r = r.s.of[on.Connection.Launcher]
	}
	return !r.isStranded(taskStart) && !r.isStranded(taskPromote)
}

// A missingPartner records that an interleaved order rules out a task of an instance in this round.
type missingPartner struct {
	instance *rsc
	node     *node
	task     string
}

// notePartnerMissing records that the instance's partner does not reach the role that an order requires.
func (r *rsc) notePartnerMissing(task string, rel relation) {
	if task != taskStart && task != taskPromote || rel&(relUnrunnableFirstBlocks|relFirstImpliesThen|relAsymmetric) == 0 {
		return
	}
	m := missingPartner{r, r.assignedTo().on(), task}
	if m.node != nil && r.s.c.IsRunByQuorate() {
		r.s.missingPartners[m] = true
	}
}

// updateStrandedTasks compares the stranded tasks with the finished graph. It reports whether a change can
// affect a choice, in which case the stages have to run again.
func (s *scheduler) updateStrandedTasks() (again bool) {
	found := map[strandedTask]bool{}
	for m := range s.missingPartners { // any order: the instances are independent of each other
		if m.instance.assignedTo() == nil {
			m.task = taskStart // the order has withdrawn the assignment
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

// keepsRole reports whether the instance has the role already, and the graph does not end it.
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

// affectsChoices reports whether the instance may have been chosen for promotion or have attracted a resource.
func (m missingPartner) affectsChoices() bool {
	if m.task == taskPromote {
		return m.instance.roleRsc().State(false) == status.RolePromoted
	}
	return m.instance.roleRsc().top().Is(status.Promotable) || len(m.instance.parent.withThis) > 0
}
