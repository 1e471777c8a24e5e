// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// addPromotionScores adds the promotion scores to the node scores. Later calls do nothing.
func (r *rsc) addPromotionScores() {
	if r.has(promotionAdded) {
		return
	}
	r.mark(promotionAdded)
	for _, k := range r.children {
		for _, a := range k.allowed.list() {
			if !isAvailable(a.node) {
				continue
			}
			v, _ := k.promotionScore(a.node)
			if v > 0 {
				a.add(v, r.s.cause(CausePromotion, "", nil))
			}
			k.Priority = max(k.Priority, v)
		}
	}
}

// promotionScore returns the resource's promotion score on a node, and whether a score is set.
func (r *rsc) promotionScore(n *node) (v score, set bool) {
	if len(r.children) > 0 {
		for _, k := range r.children {
			w, ok := k.promotionScore(n)
			v += w
			set = set || ok
		}
		return v, set
	}
	if !r.promotionScoreApplies(n) {
		return 0, false
	}
	name := r.HistoryID
	if name == "" {
		name = r.ID
	}
	text, ok := r.promotionAttr(n, name)
	if base := status.StripInstance(r.ID); !ok && !r.Is(status.Unique) && base != r.ID {
		text, ok = r.promotionAttr(n, base)
	}
	if !ok {
		return 0, false
	}
	v, _ = r.s.c.ParseScore(text, 0)
	return v, true
}

func (r *rsc) promotionAttr(n *node, name string) (string, bool) {
	return n.Attr("master-"+name, r.Meta["container-attribute-target"], func(l *status.Resource) *node {
		if r.has(unassigned) {
			return status.CurrentHost(l)
		}
		return r.s.of[l].node()
	})
}

func (r *rsc) promotionScoreApplies(n *node) bool {
	id := status.StripInstance(r.ID)
	a := r.allowed.get(n)
	allowed := a != nil && a.score >= 0
	if !r.Is(status.Unique) {
		var active *rsc
		known := false
		for _, k := range r.top().children {
			if f := r.s.of[k.Find(id, status.MatchClone)]; f != nil {
				if active == nil && f.activeOn(n) {
					active = f
				}
				known = known || f.Probed.Has(n)
			}
		}
		if active == r || active == nil && known {
			return allowed
		}
	}
	if len(r.ActiveOn) == 0 && r.Probed.Empty() {
		return allowed
	}
	return (r.Probed.Has(n) || r.activeOn(n)) && allowed
}

// setInstanceRoles decides which instances are promoted.
func (r *rsc) setInstanceRoles() {
	for _, a := range r.allowed.list() {
		a.count = 0
	}
	for _, k := range r.children {
		r.setInstancePriority(k)
	}
	r.sortPromotable()
	promoted := 0
	for _, k := range r.children {
		if k.cannotBeDemoted() {
			promoted++
		}
	}
	for _, k := range r.children {
		if k.cannotBeDemoted() {
			k.setRole(new(0)) // this instance has already been counted toward promoted-max
		} else {
			k.setRole(&promoted)
		}
	}
}

// cannotBeDemoted reports whether an instance is stuck in the promoted role. There are two cases:
//   - The instance is promoted and unmanaged, for example because its node is in maintenance.
//   - Its demotion has failed, and its stop is blocked.
//
// An instance that cannot be demoted counts toward promoted-max, even if its node was removed. Pacemaker may promote
// an additional instance instead. For compatibility, the result is always false for a CIB that comes from Pacemaker.
func (r *rsc) cannotBeDemoted() bool {
	return slices.ContainsFunc(r.primitives(), func(p *rsc) bool {
		stuck := p.Role == status.RolePromoted && !p.Is(status.Managed) || p.Is(status.DemoteFailed) && r.hasFlagInTree(status.Blocked)
		return stuck && len(p.ActiveOn) > 0 && r.s.c.IsRunByQuorate()
	})
}

// isUnmanaged reports whether an instance is unmanaged. A group also counts as unmanaged if all of its
// members are, because node maintenance marks only primitives as unmanaged.
func (r *rsc) isUnmanaged() bool {
	return !r.Is(status.Managed) ||
		!slices.ContainsFunc(r.primitives(), func(p *rsc) bool { return p.Is(status.Managed) }) && r.s.c.IsRunByQuorate()
}

func (r *rsc) currentUnpromoted() {
	if r.Role == status.RoleStarted {
		r.Role = status.RoleUnpromoted
	}
	for _, k := range r.children {
		k.currentUnpromoted()
	}
}

func (r *rsc) setInstancePriority(k *rsc) {
	if k.State(true) == status.RoleStarted {
		k.currentUnpromoted()
	}
	list := k.assignedNodes()
	if len(list) > 1 {
		r.s.errorf("cannot promote non-colocated child " + k.ID)
	}
	if len(list) != 1 {
		return
	}
	chosen := list[0].node
	next := k.State(false)
	switch next {
	case status.RoleStarted, status.RoleUnknown:
		v, set := k.promotionScore(chosen)
		k.Priority = v
		if !set {
			k.Priority = -1
			k.notePromotionObstacle("the agent has set no promotion score")
		}
		k.notePromotionObstacle("the promotion score is " + v.String())
	case status.RoleUnpromoted, status.RoleStopped:
		k.Priority = -infinity
	}
	for _, locations := range [][]*location{k.locations, r.locations} {
		for _, l := range slices.Backward(locations) {

			if l.role != status.RolePromoted {
				continue
			}
			for _, p := range l.nodes {
				if p.node == chosen || slices.Contains(l.named, p.node) && p.node == k.hostOfReplica(chosen) {
					k.Priority = k.Priority.Add(p.score)
					if next != status.RoleUnpromoted {
						k.notePromotionObstacle("the location rule " + l.id + " forbids it")
					}
				}
			}
		}
	}
	for _, c := range k.thisWithColocations() {
		k.v.applyColocation(k, c.primary, c, true)
	}
	if k.isPromotionExcluded(chosen) {
		k.Priority = -infinity
	}
	k.promotionPriority = k.Priority
	if next == status.RolePromoted {
		k.promotionPriority = infinity
	}
}

// hostOfReplica returns the host that will run a bundle replica's container. The argument n is the replica's guest
// node. It returns nil if r does not run inside a bundle, if n is not a replica's node, or if the CIB comes from
// Pacemaker.
//
// The host is needed for location constraints on the promoted role: a constraint that names
// the host also applies to the replica on that host. Rules that test other node attributes are
// evaluated only against the replica's guest node. Evaluating them against the host could give
// a wrong result. For example, the rule "not_defined ready" would match the host even if the
// guest node had the attribute "ready".
func (r *rsc) hostOfReplica(n *node) *node {
	if !r.isInBundleOn(n) || !r.s.c.IsRunByQuorate() {
		return nil
	}
	return r.s.of[n.Connection.Launcher].node()
}

// sortPromotable sorts the instances so that the best candidates for promotion come first.
func (r *rsc) sortPromotable() {
	if r.has(promotionConstrained) {
		return
	}
	r.mark(promotionConstrained | updatingScores)
	for _, k := range r.children {
		if k.promotionPriority < 0 {
			continue
		}
		if to := k.assignedTo(); to != nil {
			if a := r.allowed.get(to.node); a != nil {
				a.add(k.promotionPriority, r.s.cause(CausePromotion, "", k))
			}
		}
	}
	for _, c := range r.withThisColocations() {
		if c.primaryRole == status.RolePromoted && c.hasInfluence(nil) {
			c.dependent.v.addColocatedScores(r, &r.allowed, c, float32(c.score)/float32(infinity),
				selectActive|selectNonNegative)
		}
	}
	r.requirePromotionTickets()
	for _, k := range r.children {
		to := k.assignedTo()
		switch {
		case k.isUnmanaged() && k.NextRole == status.RolePromoted:
			k.promotionPriority = infinity
		case to == nil:
			k.promotionPriority = -infinity
		case k.promotionPriority >= 0:
			if a := r.allowed.get(to.node); a != nil {
				k.promotionPriority = a.score
			}
		}
	}
	status.MergeSort(r.children, func(a, b *rsc) int {
		if a.promotionPriority != b.promotionPriority {
			return better(a.promotionPriority > b.promotionPriority)
		}
		if x, y := a.State(true), b.State(true); x != y {
			return better(x > y)
		}
		return compareInstances(a, b)
	})
	r.unmark(updatingScores)
}

// promotionNode returns the node on which an instance can be promoted, or nil.
func (r *rsc) promotionNode() *nodeScore {
	for _, k := range r.children {
		if k.promotionNode() == nil {
			return nil
		}
	}
	to := r.assignedTo()
	switch {
	case to == nil:
		return nil
	case r.isUnmanaged():
		if r.State(true) != status.RolePromoted {
			return nil
		}
	case r.Priority < 0 || !isAvailable(to.node) || !r.canBePromoted(to.node) ||
		to.node.IsGuest() && r.s.of[to.node.Connection.Launcher].assignedTo() == nil:
		return nil
	}
	top := r.top()
	a := top.allowed.get(to.node)
	if a == nil || a.count >= top.PromotedNodeMax && r.Is(status.Managed) {
		return nil
	}
	return a
}

func (r *rsc) setRole(promoted *int) {
	top := r.top()
	r.s.showPromotion(r)
	var chosen *nodeScore
	if r.promotionPriority >= 0 && (*promoted < top.PromotedMax || !top.Is(status.Managed)) {
		chosen = r.promotionNode()
	}
	frozen := r.Role < status.RolePromoted && !r.s.c.Quorate && r.s.c.Options.NoQuorum == status.NoQuorumFreeze
	if chosen == nil || frozen {
		r.nextUnpromoted()
		return
	}
	chosen.count++
	r.nextPromoted()
	*promoted++
}

func (r *rsc) nextUnpromoted() {
	if len(r.assignedNodes()) == 0 {
		r.SetNextRole(status.RoleStopped, "stopped instance")
	} else {
		r.SetNextRole(status.RoleUnpromoted, "unpromoted instance")
	}
	for _, k := range r.children {
		k.nextUnpromoted()
	}
}

func (r *rsc) nextPromoted() {
	if r.NextRole == status.RoleUnknown {
		r.SetNextRole(status.RolePromoted, "promoted instance")
	}
	for _, k := range r.children {
		k.nextPromoted()
	}
}

// roleChanges reports whether the resource or any descendant will be promoted or demoted.
func (r *rsc) roleChanges() (promoting, demoting bool) {
	for _, k := range r.children {
		p, d := k.roleChanges()
		promoting, demoting = promoting || p, demoting || d
	}
	if len(r.children) > 0 {
		return promoting, demoting
	}
	for _, a := range r.actions {
		if !a.is(optional) && !a.isFutile() {
			promoting = promoting || a.task == taskPromote
			demoting = demoting || a.task == taskDemote
		}
	}
	return promoting, demoting
}

func (c clone) promotableActions() {
	r := c.rsc
	promoting, demoting := false, false
	for _, k := range r.children {
		k.v.createActions()
		p, d := k.roleChanges()
		promoting, demoting = promoting || p, demoting || d
	}
	promote := r.pseudoOp(taskPromote, !promoting, true)
	promoted := r.pseudoOp(taskPromoted, !promoting, true)
	promoted.priority = infinity
	r.promoteNotifications(promote, promoted)
	demote := r.pseudoOp(taskDemote, !demoting, true)
	demoted := r.pseudoOp(taskDemoted, !demoting, true)
	demoted.priority = infinity
	r.demoteNotifications(demote, demoted)
	for _, k := range r.children {
		k.Priority = r.Priority
	}
}

// orderRoleChanges orders the pseudo actions of a promotable clone or bundle.
func (r *rsc) orderRoleChanges() {
	for _, p := range [][2]string{
		{taskStopped, taskStart},
		{taskStopped, taskPromote},
		{taskDemoted, taskStop},
		{taskDemoted, taskStart},
		{taskDemoted, taskPromote},
		{taskStarted, taskPromote},
		{taskDemote, taskDemoted},
	} {
		orderTasks(r, p[0], r, p[1], relOrdered)
	}
}

func (r *rsc) orderPromotable() {
	r.orderRoleChanges()
	var last *rsc
	for _, k := range r.children {
		orderTasks(k, taskDemote, k, taskPromote, relOrdered)
		orderTasks(r, taskPromote, k, taskPromote, relOrdered)
		orderTasks(k, taskPromote, r, taskPromoted, relOrdered)
		if last != nil && r.Ordered {
			orderTasks(last, taskPromote, k, taskPromote, relOrdered)
		}
		orderTasks(r, taskDemote, k, taskDemote, relThenImpliesFirstGraphed)
		orderTasks(k, taskDemote, r, taskDemoted, relFirstImpliesThenGraphed)
		if last != nil && r.Ordered {
			orderTasks(k, taskDemote, last, taskDemote, relOrdered)
		}
		last = k
	}
}

// applyWithPromotable colocates a dependent resource with a promotable clone. Only the instances in the colocation's
// role, such as Promoted, are considered.
func (c *colocation) applyWithPromotable(dependent, primary *rsc) {
	var affected []*nodeScore
	for _, k := range primary.children {
		to := k.destination()
		if to == nil || k.State(false) != c.primaryRole {
			continue
		}
		if c.score < infinity {
			value, known := nodeAttr(to.node, c.attr, primary)
			for _, a := range dependent.allowed.list() {
				if v, ok := nodeAttr(a.node, c.attr, dependent); sameAttr(value, known, v, ok) {
					a.add(c.score, c.cause(CauseColocation, primary))
				}
			}
		}
		affected = append(affected, to)
	}
	if c.score >= infinity && (c.dependentRole != status.RolePromoted || c.primaryRole != status.RolePromoted) {
		c.restrictToNodes(dependent, affected, true)
	}
}

// applyToPromotionPriority applies a colocation between two roles to the dependent's promotion
// priority.
func (c *colocation) applyToPromotionPriority(dependent, primary *rsc) score {
	placed := dependent
	if n := dependent.assignedTo().on(); n != nil && dependent.isInBundleOn(n) && dependent.s.c.IsRunByQuorate() {
		placed = dependent.s.of[n.Connection.Launcher] // compare with the container's host, where the primary runs
	}
	return c.adjustPromotionPriority(dependent, findPairedInstance(placed, primary, c.primaryRole, false, c.attr) != nil)
}

// adjustPromotionPriority applies a colocation to the promotion priority of the dependent
// instance, and returns the score that it applied. The argument hasPartner is true if a
// matching instance of the primary resource exists. If so, the colocation's score is added to
// the priority. If not, a mandatory colocation sets the priority to -INFINITY.
func (c *colocation) adjustPromotionPriority(dependent *rsc, hasPartner bool) score {
	if hasPartner {
		dependent.Priority = dependent.Priority.Add(c.score)
		return c.score
	}
	if c.score >= infinity {
		dependent.Priority = -infinity
		return -infinity
	}
	return 0
}
