// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// futileActions holds the keys of the starts and promotions of clone instances that an earlier round
// required but left out of the graph. Such an action is required again in every transition. If it made
// its clone's action required too, as in Pacemaker, the resources that are ordered after the clone
// would restart forever.
//
// A key has the value false if its action was in the graph of a later round. It then keeps that value.
type futileActions map[string]bool

// isFutile reports whether the action must be treated as optional by the actions that follow it.
func (a *action) isFutile() bool { return a.s.futile[a.key] }

// updateFutileActions compares the futile actions with the finished graph. It reports whether they
// have changed, in which case the stages have to run again.
func (s *scheduler) updateFutileActions() (changed bool) {
	needed := s.clonesWithDependents()
	for _, a := range s.actions {
		if a.task != taskStart && a.task != taskPromote || !a.rsc.isVariant(status.Primitive) {
			continue
		}
		switch futile, known := s.futile[a.key]; {
		case futile && a.is(inGraph):
			s.futile[a.key], changed = false, true
		case !known && !a.is(optional) && !a.is(inGraph) && needed[a.rsc.top()]:
			if own := a.rsc.top().latestAction("", a.task, nil); own != nil && own.is(inGraph) {
				s.futile[a.key], changed = true, true
			}
		}
	}
	return changed
}

// clonesWithDependents returns the clones whose actions can restart other resources. The result is
// empty for a CIB that comes from Pacemaker.
func (s *scheduler) clonesWithDependents() map[*rsc]bool {
	found := map[*rsc]bool{}
	for _, o := range s.orderings {
		if o.rel.is(relFirstImpliesThen) && o.first.isVariant(status.Clone) && o.then != nil && o.then.top() != o.first &&
			s.c.IsRunByQuorate() {
			found[o.first] = true
		}
	}
	return found
}
