// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// canRun reports whether an instance is allowed to run on a node.
func (r *rsc) canRun(n *node, perNode int) bool {
	if r.Is(status.Removed) || !isAvailable(n) {
		return false
	}
	a := r.parentScoreOn(n)
	return a != nil && a.score >= 0 && a.count < perNode
}

// banUnavailable bans an instance from the nodes on which it cannot run now.
func (r *rsc) banUnavailable(perNode int) {
	for _, a := range r.allowed.list() {
		if r.canRun(a.node, perNode) {
			continue
		}
		a.set(-infinity, r.s.cause(CauseInstances, "", r.parent))
		for _, k := range r.children {
			if b := k.allowed.get(a.node); b != nil {
				b.set(-infinity, r.s.cause(CauseInstances, "", r.parent))
			}
		}
	}
}

// colocationScore returns the score that an instance's colocations give to node n.
func (r *rsc) colocationScore(n *node) score {
	t := make(scoreTable, len(r.s.nodes))
	t[n.Index] = &nodeScore{node: n, score: n.Base}
	for _, c := range r.thisWithColocations() {
		c.primary.v.addColocatedScores(r, &t, c, float32(c.score)/float32(infinity), 0)
	}
	for _, c := range r.withThisColocations() {
		if c.hasInfluence(r) {
			c.dependent.v.addColocatedScores(r, &t, c, float32(c.score)/float32(infinity), selectNonNegative)
		}
	}
	return t[n.Index].score
}

func (r *rsc) didFail() bool { return r.hasFlagInTree(status.Failed) }

// compareInstances defines the order in which instances are assigned.
func compareInstances(x, y *rsc) int {
	n1, all1, _ := x.ActiveNode()
	n2, all2, _ := y.ActiveNode()
	if all1 > 0 && all2 > 0 && all1 != all2 {
		return better(all1 < all2)
	}
	ok1, ok2 := x.isAllowedOn(&n1), y.isAllowedOn(&n2)
	if ok1 != ok2 {
		return better(ok1)
	}
	if x.Priority != y.Priority {
		return better(x.Priority > y.Priority)
	}
	switch {
	case n1 == nil && n2 == nil:
		return 0
	case n1 == nil || n2 == nil:
		return better(n1 != nil)
	}
	ok1, ok2 = isAvailable(n1), isAvailable(n2)
	if ok1 != ok2 {
		return better(ok1)
	}
	a1, a2 := x.parentScoreOn(n1), y.parentScoreOn(n2)
	switch {
	case a1 == nil && a2 == nil:
		return 0
	case a1 == nil || a2 == nil:
		return better(a1 != nil)
	case a1.count != a2.count:
		return better(a1.count < a2.count)
	}
	if f1, f2 := x.didFail(), y.didFail(); f1 != f2 {
		return better(!f1)
	}
	s1 := x.colocationScore(x.CurrentNode())
	s2 := y.colocationScore(y.CurrentNode())
	if s1 != s2 {
		return better(s1 > s2)
	}
	return x.number - y.number
}

// isAllowedOn reports whether the resource is allowed on the node *n. If it is not, isAllowedOn also
// sets *n to nil.
func (r *rsc) isAllowedOn(n **node) bool {
	if *n == nil {
		return true
	}
	if a := r.allowed.get(*n); a == nil || a.score < 0 {
		*n = nil
		return false
	}
	return true
}

func (r *rsc) countParent(a *nodeScore) {
	if a == nil {
		return
	}
	if p := r.parentScoreOn(a.node); p != nil {
		p.count++
	}
}

func (r *rsc) assignInstance(prefer *node, perNode int) *nodeScore {
	if r.has(assigning) {
		return nil
	}
	r.banUnavailable(perNode)
	chosen := r.v.assign(prefer, prefer == nil)
	r.countParent(chosen)
	return chosen
}

type backup map[*rsc]scoreTable

func (b backup) save(r *rsc) {
	b[r] = r.allowed.clone()
	for _, k := range r.children {
		b.save(k)
	}
}

func (b backup) restore(r *rsc) {
	r.allowed = b[r].clone()
	for _, k := range r.children {
		b.restore(k)
	}
}

// tryKeepOnNode tries to assign a clone instance to the node on which it already runs. If the
// assignment picks a node with a higher score instead, tryKeepOnNode undoes the assignment,
// reserves the better node for one of the unassigned instances, and tries again.
func (r *rsc) tryKeepOnNode(current *node, perNode, left int) bool {
	if !r.allowed.get(current).isUsable() {
		return false
	}
	b := backup{}
	b.save(r)
	parentAllowed := r.parent.allowed
	r.parent.allowed = parentAllowed.clone()
	var chosen *nodeScore
	for reserved := 0; reserved < left; {
		chosen = r.assignInstance(current, perNode)
		if chosen.on() == current {
			break
		}
		b.restore(r)
		if chosen == nil {
			r.mark(unassigned)
			break
		}
		reserved++
		r.unassign()
		chosen = nil
	}
	r.parent.allowed = parentAllowed
	r.countParent(chosen)
	return chosen != nil
}

// nodeToKeep returns the instance's current node if the instance should stay there, or nil.
func (r *rsc) nodeToKeep(optimal int) *node {
	canLeave := r.Is(status.Managed) || !r.s.c.IsRunByQuorate()
	if len(r.ActiveOn) == 0 || !r.has(unassigned) || r.Is(status.Failed) && canLeave {
		return nil
	}
	n := r.homeNode()
	if !isAvailable(n) || n.Base < 0 {
		return nil
	}
	if a := r.parentScoreOn(n); a != nil && a.count >= optimal {
		return nil
	}
	return n
}

// assignInstances assigns the instances of a clone or bundle to nodes.
func (s *scheduler) assignInstances(collective *rsc, list []*rsc, limit, perNode int) {
	nodes := 0
	for _, a := range collective.allowed.list() {
		a.count = 0
		if isAvailable(a.node) {
			nodes++
		}
	}
	optimal := 1
	if nodes > 0 {
		optimal = max(1, limit/nodes)
	}
	done := 0
	for _, k := range list {
		if done >= limit {
			break
		}
		if !k.has(unassigned) {
			continue
		}
		if n := k.nodeToKeep(optimal); n != nil && k.tryKeepOnNode(n, perNode, limit-done) {
			done++
		}
	}
	done += collective.keepUnevenInstances(perNode, limit-done)
	for _, k := range list {
		if !k.has(unassigned) {
			continue
		}
		if done >= limit {
			k.adjustScore(nil, -infinity, s.cause(CauseInstances, "all", collective))
		} else if k.assignInstance(nil, perNode) != nil {
			done++
		}
	}
}

// instanceState summarizes the actions that are scheduled for a set of instances.
type instanceState struct{ starting, stopping, restarting, active bool }

func (r *rsc) addState(st *instanceState) {
	if r.Variant != status.Primitive {
		for _, k := range r.children {
			k.addState(st)
		}
		return
	}
	if len(r.ActiveOn) > 0 {
		st.active = true
	}
	starting, stopping := false, false
	for _, a := range r.actions {
		switch {
		case a.is(optional), a.isFutile():
		case a.task == taskStart && a.is(runnable):
			starting = true
		case a.task == taskStop && (a.is(runnable) || a.is(pseudo)):
			stopping = true
		}
	}
	st.starting = st.starting || starting
	st.stopping = st.stopping || stopping
	st.restarting = st.restarting || starting && stopping
}

// createInstanceActions creates the actions of the instances and the pseudo actions of their
// clone or bundle.
func (s *scheduler) createInstanceActions(r *rsc, list []*rsc) {
	var st instanceState
	for _, k := range list {
		k.v.createActions()
		k.addState(&st)
	}
	start := r.pseudoOp(taskStart, !st.starting, true)
	started := r.pseudoOp(taskStarted, !st.starting, false)
	started.priority = infinity
	if st.active || st.starting {
		started.set(runnable)
	}
	stop := r.pseudoOp(taskStop, !st.stopping, true)
	stopped := r.pseudoOp(taskStopped, !st.stopping, true)
	stopped.priority = infinity
	if !st.restarting {
		stop.set(migratable)
	}
	if r.Variant == status.Clone {
		r.startStopNotifications(start, started, stop, stopped)
	}
}

// instances returns the instances of a clone or the containers of a bundle. Like the surplus instances of a clone,
// the containers of removed replicas are included, so that they obey the orderings while they stop.
func (r *rsc) instances() []*rsc {
	if r.bundle != nil {
		return append(r.bundle.containers(), r.removedContainers()...)
	}
	return r.children
}

// hasRoleOn reports whether an instance has the given role on node n.
func (r *rsc) hasRoleOn(n *node, role status.Role, current bool, attr string) bool {
	if role != status.RoleUnknown && role != r.State(current) {
		return false
	}
	var on *node
	if !r.hasFlagInTree(status.Blocked) {
		if current {
			on = r.soleActiveNode()
		} else {
			on = r.destination().on()
		}
	}
	if on == nil {
		return false
	}
	if attr == "" {
		return on == n
	}
	a, okA := nodeAttr(on, attr, r)
	b, okB := nodeAttr(n, attr, r)
	return sameAttr(a, okA, b, okB)
}

// findPairedInstance finds the partner of resource r in an interleaved constraint. The partner is
// the instance of a clone or bundle on the same node as r. The result is nil if no instance
// matches.
func findPairedInstance(r, collective *rsc, role status.Role, current bool, attr string) *rsc {
	on := func(n *node) *rsc {
		for _, k := range collective.instances() {
			if k.hasRoleOn(n, role, current, attr) {
				return k
			}
		}
		return nil
	}
	var n *node
	if current {
		n = r.soleActiveNode()
	} else {
		n = r.assignedTo().on()
	}
	if n != nil {
		return on(n)
	}
	places := r.allowed.list()
	r.s.sortPlaces(places, nil)
	for _, a := range places {
		if k := on(a.node); k != nil {
			return k
		}
	}
	return nil
}

// instanceTask maps an action of a clone or bundle to the corresponding task of its instances.
func instanceTask(a *action) string {
	task := a.task
	if isNotify(task) {
		if _, after, ok := strings.Cut(a.key, "_notify_"); ok {
			task = strings.TrimSuffix(after, "_0")
		}
	}
	list := a.rsc.children
	if len(list) == 0 {
		return task
	}
	return primitiveTask(list[0], task)
}

// instanceAction maps an action of a clone or bundle to the corresponding action of one instance.
func instanceAction(a *action, k *rsc, task string, n *node, first bool) *action {
	inside := first && a.task != taskStop && a.task != taskStopped
	if !first {
		switch a.task {
		case taskPromote, taskPromoted, taskDemote, taskDemoted:
			inside = true
		}
	}
	if inside {
		if in := k.containedResource(); in != nil {
			return in.latestAction("", task, nil)
		}
	}
	return k.latestAction("", task, n)
}

func (s *scheduler) updateInterleaved(first, then *action, n *node, filter actionFlags, rel relation) changedActions {
	var ch changedActions
	task := instanceTask(first)
	current := strings.HasSuffix(first.key, "_stopped_0") || strings.HasSuffix(first.key, "_demoted_0")
	for _, k := range then.rsc.instances() {
		f := findPairedInstance(k, first.rsc, status.RoleUnknown, current, "")
		if f == nil {
			if !current {
				ch |= k.orderWithoutPartner(first, then.task, rel)
			}
			continue
		}
		fa := instanceAction(first, f, task, n, true)
		if fa == nil {
			continue
		}
		ta := instanceAction(then, k, then.task, n, false)
		if ta == nil {
			continue
		}
		if order(fa, ta, rel) {
			ch |= changedFirst | changedThen
		}
		flags := f.v.actionFlags(fa, n)
		if !current && rel&(relUnrunnableFirstBlocks|relAsymmetric) != 0 && !flags.is(runnable) {
			k.notePartnerMissing(then.task, rel)
		}
		ch |= k.v.updateOrdered(fa, ta, n, flags, filter, rel)
	}
	return ch
}

// orderWithoutPartner handles an interleaved ordering between two clones. It is called for an instance of the dependent
// clone if the prerequisite clone will have no instance on the same node.
func (r *rsc) orderWithoutPartner(first *action, task string, rel relation) changedActions {
	r.notePartnerMissing(task, rel)
	if rel&(relUnrunnableFirstBlocks|relFirstImpliesThen) != 0 && r.assignNode(nil, true, true) {
		r.recordUnassigned(CauseOrder, "", first.rsc)
		return changedThen
	}
	if rel.is(relAsymmetric) && r.s.c.IsRunByQuorate() {
		r.blockAfter(first, task)
	}
	return 0
}

// blockAfter blocks a clone instance's required start or promote actions. The argument "task" selects one of those two
// kinds of action. The method is called for an interleaved, asymmetrical ordering if the prerequisite has no instance
// on the same node. The blocked instance keeps its current role.
func (r *rsc) blockAfter(first *action, task string) {
	if task != taskStart && task != taskPromote {
		return
	}
	if task == taskPromote {
		r = r.roleRsc()
	}
	for _, p := range r.primitives() {
		for _, a := range p.findTask(task, nil, false) {
			if a.isRequired() {
				a.block(first)
			}
		}
	}
}

func canInterleave(first, then *action) bool {
	if first.rsc == nil || then.rsc == nil || first.rsc == then.rsc || first.rsc.Variant < status.Clone ||
		then.rsc.Variant < status.Clone {
		return false
	}
	if (first.task == taskPromote || first.task == taskPromoted) && first.rsc.cannotBePromoted() {
		// Do not interleave, because no instance has a promote action to wait for. The ordering must use the clone's
		// own promote action, which is unrunnable and therefore blocks the dependent.
		return false
	}
	r := then.rsc
	if strings.HasSuffix(then.key, "_stop_0") || strings.HasSuffix(then.key, "_demote_0") {
		r = first.rsc
	}
	return value.True(r.Meta["interleave"])
}

// updateInstances applies an ordering to a clone or bundle and to its instances.
func (s *scheduler) updateInstances(first, then *action, n *node, flags, filter actionFlags, rel relation) changedActions {
	if then.rsc == nil {
		return 0
	}
	if canInterleave(first, then) {
		return s.updateInterleaved(first, then, n, filter, rel)
	}
	ch := s.updateOrdered(first, then, flags, filter, rel)
	for _, k := range then.rsc.instances() {
		a := k.latestAction("", then.task, n)
		if a == nil || !k.v.actionFlags(a, n).is(runnable) {
			continue
		}
		kc := k.v.updateOrdered(first, a, n, flags, filter, rel)
		if kc&changedThen != 0 {
			for _, v := range slices.Backward(a.after) {
				s.update(v.action)
			}
		}
		ch |= kc
	}
	return ch
}

// collectiveFlags derives the flags of a clone or bundle action from the actions of its instances.
func collectiveFlags(a *action, list []*rsc, n *node) actionFlags {
	f := optional | runnable | pseudo
	any := false
	task := instanceTask(a)
	for _, k := range list {
		on := n
		if k.Variant != status.Primitive {
			on = nil
		}
		b := k.latestAction("", task, on)
		if b == nil {
			continue
		}
		bf := k.v.actionFlags(b, n)
		if f.is(optional) && !bf.is(optional) {
			f &^= optional
			a.clear(optional)
		}
		any = any || bf.is(runnable)
	}
	if !any {
		f &^= runnable
		if n == nil {
			a.clear(runnable)
		}
	}
	return f
}
