// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps the order of resources that were removed from the configuration while they were running. It relies
// on the prerequisites that the history records; see [status.PrerequisitesParam]. Pacemaker stops such resources in
// any order.

// maxRecordedPrerequisites limits the size of a history entry. A longer chain of resources still keeps its order,
// because each resource records its nearest prerequisites first.
const maxRecordedPrerequisites = 64

// formerOrders holds what the scheduler needs to record prerequisites and to apply the recorded ones.
type formerOrders struct {
	needs   requirements
	removed map[string]bool // the names of the removed primitives that are still active
	params  map[*rsc]string // cache for prerequisitesParam
}

// plainName returns a primitive's ID without an instance number.
func (r *rsc) plainName() string { return status.StripInstance(r.ID) }

// keepFormerOrders makes a prerequisite wait for its former dependents before it stops, is demoted or migrates, if
// either resource has been removed. It only orders actions that are planned anyway, and creates no cycle. It must
// therefore follow all other stages that add orderings.
func (s *scheduler) keepFormerOrders() {
	if !s.c.IsRunByQuorate() {
		return
	}
	// Asymmetrical orders do not apply to stops.
	s.former = formerOrders{s.requirementsWith(relUnrunnableFirstBlocks), map[string]bool{}, map[*rsc]string{}}
	var endings []*action
	byName := map[string][]*action{}
	for _, a := range s.actions {
		isEnding := a.task == taskStop || a.task == taskDemote || a.task == taskMigrateTo
		if isEnding && a.rsc.isVariant(status.Primitive) && a.belongsInGraph() {
			endings = append(endings, a)
			byName[a.rsc.plainName()] = append(byName[a.rsc.plainName()], a)
		}
	}
	for _, r := range s.rscs {
		for _, p := range r.primitives() {
			// A surplus instance of a configured clone is marked as removed too, but keeps the clone's constraints.
			if r.Is(status.Removed) && len(p.ActiveOn) > 0 {
				s.former.removed[p.plainName()] = true
			}
		}
	}
	for _, a := range endings {
		if a.task == taskMigrateTo {
			continue
		}
		for _, name := range s.formerPrerequisites(a.rsc) {
			s.holdUntil(a, byName[name])
		}
	}
}

// formerPrerequisites returns the recorded prerequisites of a primitive that the configuration can no longer name,
// because either they or the primitive have been removed.
func (s *scheduler) formerPrerequisites(r *rsc) []string {
	removed := s.former.removed
	if len(removed) == 0 {
		return nil
	}
	return slices.DeleteFunc(s.c.RecordedPrerequisites(r.Resource), func(name string) bool {
		return !removed[name] && !removed[r.plainName()]
	})
}

// prerequisitesParam returns the value of [status.PrerequisitesParam] for a primitive. The value includes the former
// prerequisites, because the entry of a pending stop replaces the entry that has recorded them.
func (s *scheduler) prerequisitesParam(r *rsc) string {
	value, ok := s.former.params[r]
	if ok {
		return value
	}
	var names []string
	add := func(name string) {
		if len(names) < maxRecordedPrerequisites && name != r.plainName() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range s.formerPrerequisites(r) {
		add(name)
	}
	for _, p := range s.former.needs.of(r) {
		if p.Variant == status.Primitive {
			add(p.plainName())
		}
	}
	value = strings.Join(names, " ")
	s.former.params[r] = value
	return value
}
