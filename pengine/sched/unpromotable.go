// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// reportUnpromotableClones reports each promotable clone that runs without a promoted instance because of promotion
// scores or location constraints. Agents and fence handlers set those to keep outdated data from being promoted, so the
// configuration alone does not tell the administrator why the service is down.
//
// The report draws no warning, because the state is normal while the instances of a new clone compare their data.
func (s *scheduler) reportUnpromotableClones() {
	if !s.c.Quorate && s.c.Options.NoQuorum != status.NoQuorumIgnore || !s.c.IsRunByQuorate() {
		return
	}
	for _, top := range s.rscs {
		clone := top
		if top.bundle != nil {
			at := slices.IndexFunc(top.children, func(k *rsc) bool { return k.Variant == status.Clone })
			if at < 0 {
				continue
			}
			clone = top.children[at]
		}
		if reasons := clone.reasonsAgainstPromotion(); len(reasons) > 0 {
			s.blocks = append(s.blocks, "no instance of "+top.ID+" can be promoted ("+strings.Join(reasons, "; ")+
				"): start the node that has the current data, or check the state of the replication")
		}
	}
}

// reasonsAgainstPromotion returns why the running instances of a clone are not promoted. It returns nil if an instance
// will be promoted, has yet to start and to set its score, or is held back only by the rest of the configuration.
func (r *rsc) reasonsAgainstPromotion() (reasons []string) {
	if r.Variant != status.Clone || !r.Is(status.Promotable) || r.PromotedMax == 0 || r.missesTicket() {
		return nil
	}
	for _, k := range r.children {
		to := k.assignedTo().on()
		switch {
		case to == nil:
		case k.State(false) == status.RolePromoted || !k.activeOn(to):
			return nil
		case k.isUnmanaged():
		case k.promotionObstacle == "":
			return nil
		default:
			reasons = append(reasons, to.Name+": "+k.promotionObstacle)
		}
	}
	slices.Sort(reasons)
	return reasons
}

// notePromotionObstacle must be called after each change to the promotion priority of an instance. It keeps the
// description of the change that made the priority negative.
func (r *rsc) notePromotionObstacle(change string) {
	if r.Priority >= 0 {
		r.promotionObstacle = ""
	} else if r.promotionObstacle == "" {
		r.promotionObstacle = change
	}
}
