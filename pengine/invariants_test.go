// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// invariants lists the conditions that must hold before each action of a graph runs. They must hold in every order
// of execution that the graph allows.
var invariants = []invariant{
	{"managed", checkManaged},
	{"node", checkNode},
	{"ban", checkBan},
	{"once", checkOnce},
	{"limit", checkLimit},
	{"role", checkRole},
	{"order", checkOrder},
	{"colocation", checkColocation},
	{"apart", checkAntiColocation},
	{"ticket", checkTicket},
	{"quorum", checkQuorum},
	{"capacity", checkCapacity},
}

// lacksNodeState reports whether a node is a remote or guest node that has no node_state yet.
//
// A node without a node_state has no #uname attribute, so a colocation constraint cannot distinguish two such
// nodes. Colocated resources can then end up on different nodes, as they do in Pacemaker. This happens only in
// generated test clusters. In a real cluster, the controller writes the node_state before it connects to the node.
func (w *walk) lacksNodeState(node string) bool {
	n := w.c.FindNode(node)
	return n != nil && n.Attrs["#uname"] == ""
}

// isActivation reports whether an action makes a resource active on its node.
func isActivation(a *graph.Action) bool {
	return a.Kind == graph.RscOp && (a.Operation == "start" || a.Operation == "migrate_from")
}

func checkManaged(w *walk, a *graph.Action, r *status.Resource) string {
	if a.Kind != graph.RscOp || r == nil {
		return ""
	}
	switch a.Operation {
	case "start", "stop", "promote", "demote", "migrate_to", "migrate_from":
		if !r.Is(status.Managed) {
			return r.ID + " is not managed"
		}
	}
	return ""
}

// checkNode checks that no resource starts on a node that cannot run resources. Examples are a node
// that is waiting to be fenced, and a guest node whose launcher (its VM or container resource) is not
// active. As in Pacemaker, there are four exceptions:
//   - A live migration to a guest does not wait for the guest.
//   - A resource with requires=nothing does not wait for a remote node.
//   - If a failure has put a guest in standby, a resource may still start again on that guest.
//   - Without fencing, a remote node counts as connected even if the host of its connection is lost.
func checkNode(w *walk, a *graph.Action, r *status.Resource) string {
	if !isActivation(a) && (a.Kind != graph.RscOp || a.Operation != "promote") {
		return ""
	}
	n := w.c.FindNode(a.OnNode)
	switch {
	case n == nil:
		return "no such node: " + a.OnNode
	case n.Unclean && !n.Remote:
		return a.OnNode + " awaits fencing"
	case w.gone[a.OnNode]:
		return a.OnNode + " is gone"
	case !n.Remote && !n.Online:
		return a.OnNode + " is offline"
	case n.Standby && !(n.StandbyOnFail && n.Remote) || n.Maintenance || n.Shutdown && !n.Remote:
		return a.OnNode + " is in standby, in maintenance mode or shutting down"
	}
	if !n.Remote || a.Operation == "migrate_from" || !r.Any(status.NeedsQuorum|status.NeedsFencing) {
		return ""
	}
	lost := n.Connection != nil && slices.ContainsFunc(n.Connection.ActiveOn, func(h *status.Node) bool { return !h.Online })
	if n.Connection == nil || n.Connection.Is(status.Managed) && !lost && len(w.activeNodes(n.Connection)) == 0 {
		return a.OnNode + " has no active connection"
	}
	if n.IsGuest() && len(w.activeNodes(n.Connection.Launcher)) == 0 {
		return "the launcher of " + a.OnNode + " is not active"
	}
	return ""
}

// checkBan checks that no resource starts on a node that it is banned from.
func checkBan(w *walk, a *graph.Action, r *status.Resource) string {
	if !isActivation(a) || r == nil || w.lacksNodeState(a.OnNode) {
		return ""
	}
	for x := r; x != nil; x = x.Parent {
		// Check the bans of the resource and of each ancestor, except for a bundle. A ban on a bundle applies only to
		// the bundle's containers, not to the resource inside them. If a ban names the resource inside a clone, the ban
		// applies only to the clone's first instance.
		if w.plan.bans[x.ID][a.OnNode] && x.Variant != status.BundleVariant {
			return r.ID + " is banned from " + a.OnNode
		}
	}
	return ""
}

// checkOnce checks that a resource does not start on a node on which it is already active.
// It also checks that a primitive or unique clone instance does not start while it is
// active on another node.
func checkOnce(w *walk, a *graph.Action, r *status.Resource) string {
	if !isActivation(a) || r == nil {
		return ""
	}
	me := historyName(r)
	if _, here := w.roles[placement{me, a.OnNode}]; here && !w.unsure[placement{me, a.OnNode}] && a.Operation == "start" && !w.lacksNodeState(a.OnNode) {
		return r.ID + " is active on " + a.OnNode + " already"
	}
	if !r.Is(status.Unique) {
		return ""
	}
	for _, n := range w.activeNodes(r) {
		if n == a.OnNode || a.Operation == "migrate_from" && n == a.Attr("CRM_meta_migrate_source") {
			continue
		}
		if !r.Is(status.NeedsFencing) && (!w.before.FindNode(n).Online || w.c.FindNode(n).Unclean) {
			continue // the resource does not require fencing
		}
		return fmt.Sprintf("%s starts on %s while active on %s", r.ID, a.OnNode, n)
	}
	return ""
}

// checkLimit checks that a clone does not exceed clone-max or promoted-max. Instances that are about to stop do
// not count toward clone-max. As in Pacemaker, a new instance may start before the instance that it replaces has
// stopped.
func checkLimit(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || a.Kind != graph.RscOp || r.Top(false).Variant != status.Clone || r.Is(status.Removed) {
		return ""
	}
	top := r.Top(false)
	on := map[string]int{}
	for p := range w.first {
		on[p.rsc]++
		if on[p.rsc] > 1 && top.Is(status.Unique) && status.StripInstance(p.rsc) == r.XMLID() {
			return "" // another invariant checks for instances that are active on two nodes
		}
	}
	count := func(roles map[placement]status.Role, least status.Role) int {
		n := 0
		for p, role := range roles {
			same := p.rsc == historyName(r) || top.Is(status.Unique) && status.StripInstance(p.rsc) == r.XMLID()
			ends := w.plan.leaving[p] || w.c.FindNode(p.node).Unclean
			if same && role >= least && (least == status.RolePromoted || !ends) &&
				(a.Operation != "migrate_from" || p.node != a.Attr("CRM_meta_migrate_source")) {
				n++
			}
		}
		return n
	}
	switch {
	case isActivation(a) && count(w.roles, status.RoleStarted) >= max(top.CloneMax, count(w.first, status.RoleStarted)):
		return fmt.Sprintf("%s starts although %d instances are active", r.ID, count(w.roles, status.RoleStarted))
	case a.Operation == "promote" && w.roles[placement{historyName(r), a.OnNode}] != status.RolePromoted &&
		count(w.roles, status.RolePromoted) >= max(top.PromotedMax, count(w.first, status.RolePromoted)):
		return fmt.Sprintf("%s is promoted although %d instances are already promoted", r.ID, count(w.roles, status.RolePromoted))
	}
	return ""
}

// checkRole checks that only active instances are promoted.
func checkRole(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || a.Kind != graph.RscOp || a.Operation != "promote" {
		return ""
	}
	if _, active := w.roles[placement{historyName(r), a.OnNode}]; !active {
		return r.ID + " is promoted without being active"
	}
	return ""
}

// primitivesOf returns the primitives that a resource consists of.
func (w *walk) primitivesOf(id string) []*status.Resource {
	r := w.c.FindResource(id, status.MatchExact)
	if r == nil {
		return nil
	}
	var out []*status.Resource
	for _, p := range primitives(w.c) {
		for x := p; x != nil; x = x.Parent {
			if x == r {
				out = append(out, p)
			}
		}
	}
	return out
}

// hasReachedRole reports whether a resource is started or promoted, as an ordering constraint
// requires. For a clone or bundle, it is enough that one instance has reached that state.
func (w *walk) hasReachedRole(id, task, node string) bool {
	r := w.c.FindResource(id, status.MatchExact)
	least := status.RoleStarted
	if task == "promote" {
		least = status.RolePromoted
	}
	list := w.primitivesOf(id)
	any := r != nil && (r.Variant == status.Clone || r.Variant == status.BundleVariant)
	for _, p := range list {
		have := status.RoleUnknown
		for _, n := range w.activeNodes(p) {
			if node == "" || n == node {
				have = max(have, w.roles[placement{historyName(p), n}])
			}
		}
		if any && have >= least {
			return true
		}
		if !any && have < least {
			return false
		}
	}
	return !any && len(list) > 0
}

func (w *walk) isDescendantOf(r *status.Resource, id string) bool {
	for x := r; x != nil; x = x.Parent {
		if x.ID == id {
			return true
		}
	}
	return false
}

// checkOrder checks mandatory orderings: the "then" resource starts only after the "first"
// resource, and the "first" resource stops only after the "then" resource. As in Pacemaker, there
// are four exceptions:
//   - A stop does not wait for the live migration of a clone instance.
//   - A bundle that cannot start does not block other resources.
//   - An asymmetric ordering does not block a clone.
//   - An ordering has no effect if "first" is assigned to a guest node that "then" launches.
func checkOrder(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || a.Kind != graph.RscOp {
		return ""
	}
	for _, o := range w.plan.orders {
		first := w.c.FindResource(o.a, status.MatchExact)
		if first == nil || o.sameNode && w.lacksNodeState(a.OnNode) || w.c.FindResource(o.b, status.MatchExact) == nil {
			continue
		}
		if then := w.c.FindResource(o.b, status.MatchExact); o.oneWay && then.Variant == status.Clone {
			continue
		}
		node := ""
		if o.sameNode {
			node = a.OnNode
		}
		begun := a.Operation == o.bTask || o.bTask == "start" && isActivation(a)
		if begun && w.isDescendantOf(r, o.b) && !w.hasReachedRole(o.a, o.aTask, node) && first.Variant != status.BundleVariant && !w.runsInGuestOf(o.a, o.b) {
			return fmt.Sprintf("%s %ss before %s (%s)", r.ID, o.bTask, o.a, o.id)
		}
		ends := o.aTask == "start" && a.Operation == "stop" || o.aTask == "promote" && a.Operation == "demote"
		if !ends || o.oneWay || !w.isDescendantOf(r, o.a) || first.Variant == status.Clone || first.Variant == status.BundleVariant || o.bTask != "start" {
			continue
		}
		if _, here := w.roles[placement{historyName(r), a.OnNode}]; !here {
			continue // this stop only cleans up after a failure
		}
		for _, m := range w.primitivesOf(o.b) {
			for _, n := range w.activeNodes(m) {
				on := w.before.FindNode(n)
				if node != "" && n != node || on.Maintenance || w.plan.migrated[placement{historyName(m), n}] && m.Top(false).Variant == status.Clone {
					continue
				}
				if m.Is(status.Managed) && !m.Is(status.Blocked) && on.Online && !on.Unclean &&
					!w.c.FindNode(n).Unclean && !w.unsure[placement{historyName(m), n}] {
					return fmt.Sprintf("%s stops before %s (%s)", r.ID, m.ID, o.id)
				}
			}
		}
	}
	return ""
}

// runsInGuestOf reports whether resource a runs, or will run, on a guest node launched
// by resource b. Both arguments are resource IDs.
func (w *walk) runsInGuestOf(a, b string) bool {
	for _, m := range w.primitivesOf(a) {
		for _, node := range append(w.activeNodes(m), w.plan.startNodes[historyName(m)]...) {
			if n := w.c.FindNode(node); n.IsGuest() && (w.isDescendantOf(n.Connection.Launcher, b) || w.isDescendantOf(n.Connection, b)) {
				return true
			}
		}
	}
	return false
}

// attributeValue returns the value of the node attribute that a colocation compares.
func (w *walk) attributeValue(node, attr string) string {
	if attr == "" || attr == "#uname" {
		return node
	}
	if n := w.c.FindNode(node); n != nil {
		return n.Attrs[attr]
	}
	return ""
}

func (w *walk) involvesBundle(id string) bool {
	r := w.c.FindResource(id, status.MatchExact)
	return r == nil || r.Variant == status.BundleVariant || r.InBundle()
}

// checkColocation checks mandatory colocations. The dependent resource may start only on a
// node on which the primary resource runs or will run.
func checkColocation(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || a.Kind != graph.RscOp {
		return ""
	}
	for _, c := range w.plan.colocations {
		switch {
		case w.involvesBundle(c.a) || w.involvesBundle(c.b) || !w.isDescendantOf(r, c.a) || w.lacksNodeState(a.OnNode):
			continue
		case c.attr != "" && (c.aRole != "" || c.bRole != ""):
			continue // such a colocation only affects scores
		case c.aRole == "Promoted" && a.Operation != "promote", c.aRole == "" && !isActivation(a):
			continue
		}
		at := w.attributeValue(a.OnNode, c.attr)
		ok := false
		for _, m := range w.primitivesOf(c.b) {
			list := append(w.activeNodes(m), w.plan.startNodes[historyName(m)]...)
			if c.bRole == "Promoted" {
				list = slices.DeleteFunc(list, func(n string) bool {
					return w.roles[placement{historyName(m), n}] != status.RolePromoted && !slices.Contains(w.plan.promoting[historyName(m)], n)
				})
			}
			for _, n := range list {
				ok = ok || w.attributeValue(n, c.attr) == at
			}
		}
		if !ok {
			return fmt.Sprintf("%s starts on %s without %s (%s)", r.ID, a.OnNode, c.b, c.id)
		}
	}
	return ""
}

// checkAntiColocation checks that resources with a mandatory anti-colocation never run on the same
// node. As in Pacemaker, live migrations and pairs of clones are exempt.
func checkAntiColocation(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || a.Kind != graph.RscOp || a.Operation != "start" {
		return ""
	}
	for _, c := range w.plan.antiColocations {
		other := ""
		switch {
		case c.aRole != "" || c.bRole != "" || c.attr != "" || w.involvesBundle(c.a) || w.involvesBundle(c.b):
			continue
		case w.isDescendantOf(r, c.a):
			other = c.b
		case w.isDescendantOf(r, c.b):
			other = c.a
		default:
			continue
		}
		if o := w.c.FindResource(other, status.MatchExact); o.Variant == status.Clone && r.Top(false).Variant == status.Clone {
			continue
		}
		for _, m := range w.primitivesOf(other) {
			places := append(w.activeNodes(m), w.plan.startNodes[historyName(m)]...)
			if slices.Contains(w.activeNodes(m), a.OnNode) && m.Is(status.Managed) && !slices.ContainsFunc(places, w.lacksNodeState) {
				return fmt.Sprintf("%s starts on %s while %s is active there (%s)", r.ID, a.OnNode, m.ID, c.id)
			}
		}
	}
	return ""
}

// checkTicket checks that no resource starts without the tickets that it depends on.
func checkTicket(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || !isActivation(a) {
		return ""
	}
	for x := r; x != nil; x = x.Parent {
		for _, id := range w.plan.tickets[x.ID] {
			if t := w.before.Tickets[id]; t == nil || !t.Granted {
				return r.ID + " starts without its ticket " + id
			}
		}
	}
	return ""
}

// checkQuorum checks that no resource that requires quorum starts without it.
func checkQuorum(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || !isActivation(a) || w.c.Quorate || w.c.Options.NoQuorum != status.NoQuorumStop {
		return ""
	}
	if r.Any(status.NeedsQuorum | status.NeedsFencing | status.NeedsUnfencing) {
		return r.ID + " starts without quorum"
	}
	return ""
}

// checkCapacity checks that starting a resource never exceeds a node's capacity. It ignores the utilization of
// unmanaged resources, because the scheduler can overlook that utilization. Like Pacemaker, the scheduler assigns
// resources one at a time. If the scheduler assigns a managed resource first, it does not yet count the capacity that
// an unmanaged resource is using. It can therefore give that capacity to the managed resource.
func checkCapacity(w *walk, a *graph.Action, r *status.Resource) string {
	if r == nil || !isActivation(a) || w.c.Options.Placement == "default" {
		return ""
	}
	n := w.c.FindNode(a.OnNode)
	room, err := strconv.Atoi(n.Utilization["cpu"])
	if err != nil || len(r.Utilization) == 0 {
		return ""
	}
	load := func(roles map[placement]status.Role) int {
		sum := 0
		for p := range roles {
			if p.node == a.OnNode && w.byHist[p.rsc][0].Is(status.Managed) {
				v, _ := strconv.Atoi(w.byHist[p.rsc][0].Utilization["cpu"])
				sum += v
			}
		}
		return sum
	}
	own, _ := strconv.Atoi(r.Utilization["cpu"])
	if sum := load(w.roles) + own; sum > room && load(w.first) <= room {
		return fmt.Sprintf("%s overloads %s: %d of %d (%s)", r.ID, a.OnNode, sum, room, strings.Join(w.activeNodes(r), " "))
	}
	return ""
}

// checkFinalState checks the invariants that must hold after a graph has been executed completely.
func (w *walk) checkFinalState() string {
	if w.aborted || len(w.unfiredSynapses()) > 0 || slices.ContainsFunc(primitives(w.c),
		func(r *status.Resource) bool { return r.Is(status.Blocked) || !isFullyManaged(r) }) {
		return "" // a blocked or unmanaged resource can block others
	}
	for _, r := range primitives(w.c) {
		free := isFullyManaged(r) && !r.Is(status.Removed)
		for x := r; x != nil; x = x.Parent {
			for node := range w.plan.bans[x.ID] {
				if _, here := w.roles[placement{historyName(r), node}]; here && free && w.isControllable(node) && x.Variant != status.BundleVariant {
					return fmt.Sprintf("ban at rest: %s is active on %s", r.ID, node)
				}
			}
		}
		if on := slices.DeleteFunc(w.activeNodes(r), func(n string) bool { return !w.isControllable(n) }); len(on) > 1 && free && r.Is(status.Unique) {
			return fmt.Sprintf("once at rest: %s is active on %s", r.ID, strings.Join(on, " "))
		}
	}
	for _, c := range w.plan.colocations {
		if c.aRole != "" || c.bRole != "" || w.involvesBundle(c.a) || w.involvesBundle(c.b) {
			continue
		}
		for _, a := range w.primitivesOf(c.a) {
			for _, n := range w.activeNodes(a) {
				ok := !isFullyManaged(a) || a.Is(status.Removed) || !w.isControllable(n)
				for _, b := range w.primitivesOf(c.b) {
					ok = ok || !isFullyManaged(b) || slices.ContainsFunc(w.activeNodes(b), func(o string) bool {
						return w.attributeValue(o, c.attr) == w.attributeValue(n, c.attr) || w.lacksNodeState(o)
					})
				}
				if !ok {
					return fmt.Sprintf("colocation at rest: %s is on %s without %s (%s)", a.ID, n, c.b, c.id)
				}
			}
		}
	}
	return ""
}

// isFullyManaged reports whether the resource and all of its ancestors are managed.
func isFullyManaged(r *status.Resource) bool {
	for ; r != nil; r = r.Parent {
		if !r.Is(status.Managed) {
			return false
		}
	}
	return true
}

// isControllable reports whether the cluster can run actions on the node without restrictions.
func (w *walk) isControllable(node string) bool {
	n := w.c.FindNode(node)
	if n == nil || !n.Online || n.Unclean || n.Maintenance || n.Pending || w.lacksNodeState(node) {
		return false
	}
	return n.Connection == nil || n.Connection.Is(status.Managed) &&
		!slices.ContainsFunc(n.Connection.ActiveOn, func(h *status.Node) bool { return !w.isControllable(h.Name) })
}
