// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// bundle holds the replicas of a bundle resource during scheduling.
type bundle struct {
	limit    int  // maximum number of replicas per node
	child    *rsc // the clone that runs inside the containers, or nil
	replicas []*replica
}

// replica is one instance of a bundle.
type replica struct {
	*status.BundleReplica
	container, ip, remote, child *rsc
}

// bundleVariant implements variant for bundles.
type bundleVariant struct{ primitive }

func (s *scheduler) wrapBundle(r *rsc) {
	b := r.Resource.Bundle
	r.bundle = &bundle{limit: b.PerHost, child: s.of[b.Child]}
	for _, rep := range b.Replicas {
		w := &replica{
			BundleReplica: rep,
			container:     s.of[rep.Container],
			ip:            s.of[rep.IP],
			remote:        s.of[rep.Remote],
			child:         s.of[rep.Child],
		}
		if w.remote != nil {
			w.remote.mark(nestingAllowed)
		}
		r.bundle.replicas = append(r.bundle.replicas, w)
	}
}

func (b *bundle) containers() []*rsc {
	out := make([]*rsc, 0, len(b.replicas))
	for _, rep := range b.replicas {
		out = append(out, rep.container)
	}
	return out
}

// removedContainers returns the containers of the bundle r that the cluster has to stop because their replicas have
// been removed.
func (r *rsc) removedContainers() (list []*rsc) {
	for _, c := range r.Bundle.RemovedContainers {
		if c.Is(status.Managed) && len(c.ActiveOn) > 0 {
			list = append(list, r.s.of[c])
		}
	}
	return list
}

func (b *bundle) perHost() int { return b.limit }

// hostResources returns a replica's resources, except for the resource that runs inside the container.
func (rep *replica) hostResources() []*rsc {
	return slices.DeleteFunc([]*rsc{rep.ip, rep.container, rep.remote}, func(r *rsc) bool { return r == nil })
}

// lacksAddress reports whether a replica's IP address has been found to have no node. The replica's container then
// cannot run, even if it has been assigned to a node. For compatibility, the result is always false for a CIB that
// comes from Pacemaker.
func (rep *replica) lacksAddress() bool {
	ip := rep.ip
	return ip != nil && ip.Is(status.Managed) && !ip.has(unassigned) && ip.assigned == nil && ip.s.c.IsRunByQuorate()
}

// bundleOf returns the bundle that contains the resource, or nil.
func (r *rsc) bundleOf() *bundle {
	for r.parent != nil {
		r = r.parent
	}
	return r.bundle
}

// containedResource returns the resource that runs inside the container r, or nil.
func (r *rsc) containedResource() *rsc {
	if b := r.bundleOf(); b != nil {
		for _, rep := range b.replicas {
			if rep.container == r {
				return rep.child
			}
		}
	}
	return nil
}

// isInBundleOn reports whether two conditions hold: the resource runs inside the containers of a bundle, and n is
// the guest node of a bundle replica. The resource and the node can belong to different bundles.
func (r *rsc) isInBundleOn(n *node) bool {
	b := r.bundleOf()
	return b != nil && b.child != nil && r.top() == b.child && n.Connection != nil && n.Connection.InBundle()
}

// maxBundleDepth limits the recursion depth of bundle assignment. Assigning a bundle can
// trigger the assignment of another bundle. If a bundle's inner resource is colocated with
// the bundle itself, the recursion never ends. Pacemaker has no such limit and crashes in
// that case.
const maxBundleDepth = 200

func (b bundleVariant) assign(prefer *node, stopIfFail bool) *nodeScore {
	r, s := b.rsc, b.s
	if s.bundleDepth >= maxBundleDepth {
		s.errorf("breaking an endless loop of colocations at bundle " + r.ID)
		return nil
	}
	s.bundleDepth++
	defer func() { s.bundleDepth-- }()
	r.mark(assigning)
	s.showScores(r, "pcmk__bundle_assign")
	containers := r.bundle.containers()
	sortInstances(containers)
	s.assignInstances(r, containers, len(r.bundle.replicas), r.bundle.limit)
	for _, rep := range r.bundle.replicas {
		s.assignReplica(rep, prefer, stopIfFail)
	}
	if k := r.bundle.child; k != nil {
		for _, a := range k.allowed.list() {
			if r.Resource.Bundle.HasNode(a.node) {
				a.set(0, s.cause(CauseContainer, "", r))
			} else {
				a.set(-infinity, s.cause(CauseContainer, "", r))
			}
		}
		k.v.assign(prefer, stopIfFail)
	}
	r.unmark(assigning | unassigned)
	return nil
}

// recordFinalHosts records the final host of each container. The host may differ from the one
// first chosen, because the scheduler can unassign a container later.
func (b *bundle) recordFinalHosts() {
	for _, rep := range b.replicas {
		rep.Host = rep.container.node()
	}
}

// assignReplica assigns the IP address, remote connection and inner resource of a replica.
func (s *scheduler) assignReplica(rep *replica, prefer *node, stopIfFail bool) {
	if rep.ip != nil {
		rep.ip.v.assign(prefer, stopIfFail)
	}
	host := rep.container.node()
	rep.Host = host
	if rep.remote != nil {
		switch holder := rep.remote.CurrentNode(); {
		case host == nil || !host.Remote || s.of[host.Connection] == nil:
		case holder != nil && isStranded(host) && s.runsUnattended(host):
			// The container's host is a remote node, and the cluster has lost its connection to that host. The
			// connection to the replica itself still works. Keep the replica's connection resource on its current
			// node, instead of colocating it with the host's connection resource.
			rep.remote.adjustScore(holder, infinity, s.cause(CauseContainer, "", rep.container))
		default:
			s.newColocation(colocation{
				id: "#replica-remote-with-host-remote", score: infinity, dependent: rep.remote,
				primary: s.of[host.Connection], influence: true,
			})
		}
		rep.remote.v.assign(prefer, stopIfFail)
	}
	if rep.child == nil {
		return
	}
	// Do not assign an instance to a replica whose guest node has failed to start and is still offline. Such an
	// instance cannot start until the guest node is online, and the promotion of the bundle's other instances would
	// have to wait for that start. The same applies to a replica without an address.
	isFailing := rep.Node != nil && !rep.Node.Online && rep.Node.AwaitsConnection() || rep.lacksAddress()
	for _, a := range rep.child.allowed.list() {
		if a.node != rep.Node || isFailing {
			a.set(-infinity, s.cause(CauseContainer, "", rep.container))
		} else if rep.child.resourceOverThreshold(a.node) == nil && !rep.child.has(lacksTicket) {
			a.set(infinity, s.cause(CauseContainer, "", rep.container))
		}
	}
	rep.child.parent.mark(assigning)
	rep.child.v.assign(rep.Node, stopIfFail)
	rep.child.parent.unmark(assigning)
}

func (b bundleVariant) createActions() {
	r := b.rsc
	for _, rep := range r.bundle.replicas {
		for _, k := range rep.hostResources() {
			k.v.createActions()
		}
	}
	b.s.createInstanceActions(r, r.instances())
	k := r.bundle.child
	if k == nil {
		return
	}
	k.v.createActions()
	if k.Is(status.Promotable) {
		for _, p := range [][2]string{{taskPromote, taskPromoted}, {taskDemote, taskDemoted}} {
			r.pseudoOp(p[0], true, true)
			r.pseudoOp(p[1], true, true).priority = infinity
		}
	} else if r.hasFormerRole() {
		r.createFormerDemotion()
	}
}

func (b bundleVariant) internalConstraints() {
	r := b.rsc
	for _, rep := range r.bundle.replicas {
		b.replicaConstraints(rep)
	}
	for _, c := range r.removedContainers() {
		orderTasks(r, taskStop, c, taskStop, relThenImpliesFirstGraphed)
		orderTasks(c, taskStop, r, taskStopped, relFirstImpliesThenGraphed)
		for _, kept := range r.bundle.containers() { // A removed container still counts toward replicas-per-host.
			orderTasks(c, taskStop, kept, taskStart, relOrdered|relIfOnSameNode)
		}
	}
	k := r.bundle.child
	if k == nil {
		return
	}
	through := func(tasks ...[2]string) {
		for _, t := range tasks {
			orderTasks(r, t[0], k, t[0], relThenImpliesFirstGraphed)
			orderTasks(k, t[1], r, t[1], relFirstImpliesThenGraphed)
		}
	}
	through([2]string{taskStart, taskStarted}, [2]string{taskStop, taskStopped})
	k.v.internalConstraints()
	if k.Is(status.Promotable) {
		r.orderRoleChanges()
		through([2]string{taskDemote, taskDemoted}, [2]string{taskPromote, taskPromoted})
	} else if r.hasFormerRole() {
		r.orderFormerDemotion()
	}
}

func (b bundleVariant) replicaConstraints(rep *replica) {
	r, c := b.rsc, rep.container
	c.v.internalConstraints()
	orderTasks(r, taskStart, c, taskStart, relUnrunnableFirstBlocks|relThenImpliesFirstGraphed)
	if rep.child != nil {
		orderTasks(r, taskStop, rep.child, taskStop, relThenImpliesFirstGraphed)
	}
	orderTasks(r, taskStop, c, taskStop, relThenImpliesFirstGraphed)
	orderTasks(c, taskStart, r, taskStarted, relFirstImpliesThenGraphed)
	orderTasks(c, taskStop, r, taskStopped, relFirstImpliesThenGraphed)
	if rep.ip != nil {
		rep.ip.v.internalConstraints()
		orderTasks(rep.ip, taskStart, c, taskStart, relUnrunnableFirstBlocks|relGuestAllowed)
		orderTasks(c, taskStop, rep.ip, taskStop, relThenImpliesFirst|relGuestAllowed)
		b.s.newColocation(colocation{
			id: "#ip-with-container", score: infinity, dependent: rep.ip, primary: c, influence: true,
		})
	}
	if rep.remote != nil {
		rep.remote.v.internalConstraints()
	}
}

// plannedBundleHost translates a bundle's guest node to the host on which its container is going to run. If n is
// not a bundle's guest node, it returns n.
func (s *scheduler) plannedBundleHost(n *node) *node {
	if n != nil && n.IsGuest() && n.Connection.InBundle() {
		return s.of[n.Connection.Launcher].assignedTo().on()
	}
	return n
}

// compatibleContainer handles a dependent resource that is colocated with the bundle "primary". It selects one of the
// bundle's containers as the dependent's partner. It returns the container that is on the dependent's assigned node. If
// the dependent has no node yet, compatibleContainer looks for a container on each of the dependent's allowed nodes,
// starting with the best node.
func compatibleContainer(dependent, primary *rsc) *rsc {
	host := dependent.s.plannedBundleHost
	on := func(n *node) *rsc {
		for _, rep := range primary.bundle.replicas {
			if n != nil && rep.container.hasRoleOn(n, status.RoleUnknown, false, "") && !rep.lacksAddress() {
				return rep.container
			}
		}
		return nil
	}
	if n := host(dependent.assignedTo().on()); n != nil {
		return on(n)
	}
	places := dependent.allowed.list()
	dependent.s.sortPlaces(places, nil)
	for _, a := range places {
		if c := on(host(a.node)); c != nil {
			return c
		}
	}
	return nil
}

func (b bundleVariant) applyColocation(dependent, primary *rsc, col *colocation, _ bool) score {
	if primary.has(unassigned) {
		return 0
	}
	// A mandatory colocation with a bundle's promoted role must place the dependent resource on the host of a
	// promoted replica. Pacemaker instead pairs a dependent clone or bundle with any replica, and ignores the
	// colocation if that replica is not promoted.
	needsPromotedHost := col.score >= infinity && col.primaryRole == status.RolePromoted &&
		col.dependentRole == status.RoleUnknown && dependent.has(unassigned) && b.s.c.IsRunByQuorate()
	if col.dependent.Variant > status.Group && col.dependentRole == status.RolePromoted && b.s.c.IsRunByQuorate() {
		return b.colocatePromotedRole(dependent, col)
	}
	if col.dependent.Variant > status.Group && !needsPromotedHost {
		if c := compatibleContainer(dependent, primary); c != nil {
			return dependent.v.applyColocation(dependent, c, col, true)
		}
		if col.score >= infinity {
			dependent.assignNode(nil, true, true)
			dependent.recordUnassigned(CauseElsewhere, col.id, primary)
		}
		return 0
	}
	var sum score
	var hosts []*nodeScore
	for _, rep := range primary.bundle.replicas {
		c := rep.container
		if c.isStranded(taskStart) || rep.lacksAddress() {
			continue
		}
		if col.score < infinity {
			sum = sum.Add(c.v.applyColocation(dependent, c, col, false))
			continue
		}
		to := c.assignedTo()
		if to == nil || c.hasFlagInTree(status.Blocked) ||
			col.primaryRole >= status.RolePromoted && (rep.child == nil || rep.child.NextRole < status.RolePromoted) {
			continue
		}
		hosts = append([]*nodeScore{to}, hosts...)
	}
	if col.score >= infinity {
		col.restrictToNodes(dependent, hosts, false)
	}
	return sum
}

// colocatePromotedRole applies a colocation between this bundle (the primary) and the promoted role of a clone instance
// (the dependent). The colocation is satisfied only if a replica of the bundle runs on the same host as the clone
// instance. That replica must also have the role that the colocation requires. Pacemaker, in contrast, accepts a
// replica in any role, and stops the clone instance on a host that has no replica.
func (b bundleVariant) colocatePromotedRole(instance *rsc, col *colocation) score {
	if instance.has(unassigned) {
		return 0
	}
	host := b.s.plannedBundleHost(instance.assignedTo().on())
	matches := host != nil && slices.ContainsFunc(b.bundle.replicas, func(rep *replica) bool {
		hasRole := col.primaryRole < status.RoleUnpromoted || rep.child != nil && rep.child.State(false) == col.primaryRole
		return hasRole && !rep.lacksAddress() && rep.container.hasRoleOn(host, status.RoleUnknown, false, col.attr)
	})
	return col.adjustPromotionPriority(instance, matches)
}

// colocationsApplyTo reports whether the bundle's colocations apply to a resource. The resource
// must be the bundle itself or one of the bundle's parts.
func (b bundleVariant) colocationsApplyTo(orig *rsc) bool {
	r := b.rsc
	if orig == r || orig.Is(status.ReplicaContainer) {
		return true
	}
	k := r.bundle.child
	if k == nil || !k.Is(status.Promotable) || orig.top() != k {
		return false
	}
	if orig == k {
		return k.has(promotionConstrained)
	}
	return !orig.has(unassigned)
}

func (b bundleVariant) collectWithThis(orig *rsc, list *[]*colocation) {
	if b.colocationsApplyTo(orig) {
		addColocations(list, b.withThis, true)
	}
}

func (b bundleVariant) collectThisWith(orig *rsc, list *[]*colocation) {
	if b.colocationsApplyTo(orig) {
		addColocations(list, b.thisWith, false)
	}
}
