// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "slices"

// This file postpones moves to a node on which the DC starts nothing for now (see [status.StartsHeldAttr]). Such a move
// would stop its resource long before it could start again.

// postponeMoveTo returns the node to assign the resource to instead of its best one. That is its current node if starts
// are held on the best one, and the resource may stay.
func (r *rsc) postponeMoveTo(best *nodeScore) *nodeScore {
	if best == nil || !best.node.StartsHeld || r.s.in.ignoresHeldStarts || len(r.ActiveOn) != 1 || r.MigrationTarget != nil {
		return best
	}
	current := r.allowed.get(r.CurrentNode())
	if current == best || !current.isUsable() {
		return best
	}
	r.s.hasPostponedMove = true
	return current
}

// preferPlanWithMoves returns a plan that postpones no moves if the given one displaces an active resource that the other
// does not. A resource that stays can take the only place of another one, which would be stopped or, if it is a connection,
// get its remote node fenced.
func preferPlanWithMoves(in Input, postponing *Result) (*Result, error) {
	if !postponing.s.hasPostponedMove {
		return postponing, nil
	}
	in.ignoresHeldStarts = true
	moving, err := scheduleRounds(in)
	if err != nil {
		return nil, err
	}
	anyway := moving.s.displacedResources()
	if slices.ContainsFunc(postponing.s.displacedResources(), func(id string) bool { return !slices.Contains(anyway, id) }) {
		return moving, nil
	}
	return postponing, nil
}

// displacedResources returns the IDs of the active primitives that are assigned to no node.
func (s *scheduler) displacedResources() (ids []string) {
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if len(r.ActiveOn) > 0 && r.node() == nil {
				ids = append(ids, r.ID)
			}
		}
	}
	return ids
}
