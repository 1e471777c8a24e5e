// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// futileActions holds the keys of futile actions. An action is futile if it is required but can never take effect, so
// that every transition plans it again. In Pacemaker, a futile action of one clone instance makes the corresponding
// action of the whole clone required. Any resource that is ordered after the clone then restarts in every transition.
// This scheduler detects futile actions in one scheduling round, and treats them as optional in the next round. Three
// kinds of action can be futile:
//
//   - The start or promotion of a clone instance or of a part of a bundle, if the
//     action was left out of the graph.
//   - The stop or demotion of a primitive, if another resource blocks the action.
//   - The pseudo action of an ordering with clone-min or require-all=false, if it is
//     required only because of stops or demotions that are blocked.
//
// If a later round finds that an action takes effect after all, its map entry is set to false
// permanently.
type futileActions map[string]bool

// isFutile reports whether the action must be treated as optional by the actions that follow it.
func (a *action) isFutile() bool { return a.s.futile[a.key] }

// updateFutileActions searches the finished graph for required actions that cannot take effect, and updates s.futile.
// It reports whether s.futile has changed, in which case the scheduler must run another round.
func (s *scheduler) updateFutileActions() (changed bool) {
	needed := s.clonesWithDependents()
	for _, a := range s.actions {
		switch futile, known := s.futile[a.key]; {
		case futile && a.hasEffect():
			s.futile[a.key], changed = false, true
		case !known && a.isRequiredInVain(needed):
			s.futile[a.key], changed = true, true
		}
	}
	return changed
}

// hasEffect reports whether the action really does something in the finished graph. For most actions, that just means
// being in the graph. An ordering with clone-min or require-all=false has a pseudo action that is treated differently.
// That action has an effect only if the number of available prerequisites drops below the required minimum.
func (a *action) hasEffect() bool {
	if a.minRunnable > 0 {
		return a.fallsBelowMinimum()
	}
	return a.is(inGraph)
}

// isRequiredInVain reports whether a required action achieves nothing but could still cause other
// resources to restart.
func (a *action) isRequiredInVain(needed map[*status.Resource]bool) bool {
	switch {
	case a.is(optional):
		return false
	case a.minRunnable > 0:
		return !a.hasEffect() && a.s.c.IsRunByQuorate()
	case endsRole(a.task):
		return a.rsc.isVariant(status.Primitive) && a.blockedBy != nil && !a.hasEffect() && a.s.c.IsRunByQuorate()
	case a.task != taskStart && a.task != taskPromote, !a.rsc.isVariant(status.Primitive), a.hasEffect():
		return false
	}
	collective := a.rsc.Top(true)
	if !needed[collective] && !needed[a.rsc.Top(false)] {
		return false
	}
	own := a.s.of[collective].latestAction("", a.task, nil)
	return own != nil && own.is(inGraph)
}

// clonesWithDependents returns the clones and bundles whose actions can restart other resources. The
// result is empty for a CIB that comes from Pacemaker.
func (s *scheduler) clonesWithDependents() map[*status.Resource]bool {
	found := map[*status.Resource]bool{}
	for _, o := range s.orderings {
		if o.rel.is(relFirstImpliesThen) && o.first != nil && o.first.Variant >= status.Clone && o.then != nil &&
			o.then.Top(true) != o.first.Top(true) && s.c.IsRunByQuorate() {
			found[o.first.Resource] = true
		}
	}
	return found
}
