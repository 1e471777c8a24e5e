// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// blockNewPromotions blocks each clone that has a running promotion, if the new graph adds the promotion of another
// instance. An agent may set the scores of the other instances before its own promotion ends, and rely on Pacemaker to
// promote them only afterwards. For example, a Galera node refuses to join unless the status shows a promoted instance.
func (n *planner) blockNewPromotions() {
	planned := map[actionIdentity]bool{}
	running := map[string]*trackedAction{} // one running promotion for each resource, by name without instance number
	for _, a := range n.l.acts {
		if isPromotion(a.src) {
			planned[identityOf(a.src)] = true
			if a.state == Running {
				running[status.StripInstance(a.src.Primitive.ID)] = a
			}
		}
	}
	for id, a := range n.byIdentity { // the iteration order does not matter
		if !isPromotion(a) || planned[id] {
			continue
		}
		if earlier := running[status.StripInstance(a.Primitive.ID)]; earlier != nil {
			n.block(earlier)
		}
	}
}

func isPromotion(a *graph.Action) bool { return a.Operation == "promote" && a.Primitive != nil }
