// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A Plan is a new transition that takes over while actions of the previous transition are still
// running.
type Plan struct {
	// Graph contains the actions that the scheduler has just computed, except those that have to wait for a later
	// plan. It also contains the remaining actions of the previous transition.
	Graph *graph.Graph
	// Running lists the actions of Graph that are already running.
	Running []Moved
	// The Ledger field tracks the actions of this plan's graph while they execute.
	Ledger *Ledger
	// The Again field is true if the DC must rerun the scheduler at once. That happens if an action finished after
	// [Ledger.Show] prepared the scheduler's input, and the new graph is inconsistent with the action's result.
	// This plan then omits the new actions for the affected resources.
	Again bool
	// The Held field lists the sets of related resources that are blocked. A blocked set gets no new actions until
	// all of its running actions have finished. Each string is the name of one resource, which stands for the
	// whole set.
	Held []string
}

// A Moved value describes a running action that a plan takes over from the previous transition. It holds the old
// and the new ID of the action.
type Moved struct {
	ID     int // the ID in the new graph
	Former int // the ID in the former graph
}

// Next returns the plan that replaces the ledger's transition. The argument g is the new graph. The scheduler must have
// computed that graph from the most recent result of [Ledger.Show]. Next reads only the configuration section of the
// given CIB. The caller must not use the ledger after this call.
func (l *Ledger) Next(cib *etree.Element, g *graph.Graph) *Plan {
	n := &planner{
		l:              l,
		g:              g,
		rel:            findRelations(cib),
		remaining:      l.remainingSynapses(),
		byIdentity:     make(map[actionIdentity]*graph.Action, len(g.Synapses)),
		synapse:        make(map[int]*graph.Synapse, len(g.Synapses)),
		counterparts:   map[int]*trackedAction{},
		hasCounterpart: map[*trackedAction]bool{},
		blocked:        map[string]bool{},
		blockedNodes:   map[string]bool{},
		migrationNodes: map[string]bool{},
		unsettledNodes: map[string]bool{},
		runningOn:      map[string][]*trackedAction{},
	}
	for _, a := range l.acts { // the iteration order does not matter
		if a.state == Running {
			n.runningOn[a.src.OnNode] = append(n.runningOn[a.src.OnNode], a)
		}
	}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			n.synapse[a.ID] = s
			if a.Kind != graph.PseudoEvent {
				n.byIdentity[identityOf(a)] = a
			}
		}
	}
	n.findBlockedSets()
	return n.merge()
}

// planner holds the state of one call to [Ledger.Next].
type planner struct {
	l              *Ledger
	g              *graph.Graph
	rel            *relations
	remaining      map[*graph.Synapse]bool          // the synapses that the former transition would still execute
	byIdentity     map[actionIdentity]*graph.Action // the actions of the new graph, by identity
	synapse        map[int]*graph.Synapse           // the synapses of the new graph, by action ID
	counterparts   map[int]*trackedAction           // already fired actions, by the ID of their counterpart in the new graph
	hasCounterpart map[*trackedAction]bool          // the fired actions that have a counterpart in the new graph
	blocked        map[string]bool                  // the sets of related resources that get no new actions
	blockedNodes   map[string]bool                  // nodes with a running fencing or shutdown that the new graph lacks
	runningOn      map[string][]*trackedAction      // the running actions of the former transition, by node
	again          bool
	// migrationNodes holds the source and target nodes of the migrations that are still running from the previous
	// transition. It omits the migrations that the new graph takes over.
	migrationNodes map[string]bool
	// unsettledNodes holds the nodes on which the new graph may have missed a resource. Such a node has run or routed
	// an action whose result the scheduler did not see, and which the new graph does not take over. The action may have
	// finished by now.
	unsettledNodes map[string]bool
}

// An actionIdentity identifies an action across graphs. The operation key cannot serve this
// purpose: a clone instance's key changes once the instance has an operation history.
type actionIdentity struct {
	kind                          graph.Kind
	operation, resource, node     string
	interval, about, notification string
}

func identityOf(a *graph.Action) actionIdentity {
	id := actionIdentity{
		kind:         a.Kind,
		operation:    a.Operation,
		node:         a.OnNode,
		interval:     a.Attr("CRM_meta_interval"),
		about:        a.Attr("CRM_meta_operation") + a.Attr("CRM_meta_op"),
		notification: a.Attr("CRM_meta_notify_type") + a.Attr("CRM_meta_notify_operation"),
	}
	if a.Primitive != nil {
		id.resource = a.Primitive.ID
	}
	return id
}

// findBlockedSets determines which sets of related resources get no new actions. A set is blocked
// if the new graph cannot take over all of the set's running actions.
func (n *planner) findBlockedSets() {
	var begun []*graph.Action
	for _, s := range n.l.graph.Synapses {
		for _, src := range s.Actions {
			a := n.l.acts[src.ID]
			if src.Kind == graph.PseudoEvent || a.state == Waiting && !n.remaining[s] ||
				a.state != Waiting && !a.outcomeUnknown {
				continue
			}
			same := n.byIdentity[identityOf(src)]
			if same == nil || a.state == Failed || a.state != Waiting && !haveSameParams(src, same) {
				n.block(a)
			} else if a.state != Waiting {
				n.counterparts[same.ID], n.hasCounterpart[a] = a, true
				begun = append(begun, same)
			}
		}
	}
	for _, a := range begun {
		// Suppose that action B is already running, but the new graph orders B after an unfinished action A. According
		// to the new graph, B began too early, so the new graph cannot take B over. Fencing is an exception, because
		// fencing a node earlier than planned does no harm.
		if !isFencing(a) && !n.areInputsSatisfied(n.synapse[a.ID], map[int]bool{}) {
			n.block(n.counterparts[a.ID])
		}
	}
	n.blockNewPromotions()
	for _, a := range n.l.acts { // the iteration order does not matter
		if !a.outcomeUnknown || !n.isBlocked(a.src) {
			continue
		}
		n.unsettledNodes[a.src.OnNode], n.unsettledNodes[a.src.RouterNode] = true, true
		if target := a.src.Attr("CRM_meta_migrate_target"); target != "" {
			n.migrationNodes[target] = true
			n.migrationNodes[a.src.Attr("CRM_meta_migrate_source")] = true
		}
	}
}

// block keeps the plan from containing new actions that could conflict with an action of the previous transition. It
// blocks the action's own resource and all related resources (see [relations.affectedSets]). For a node action, such as
// fencing or shutdown, it also blocks new node actions for the same node. If the given action has already finished, the
// method requests another scheduler run.
func (n *planner) block(a *trackedAction) {
	n.again = n.again || a.state >= Done
	for _, s := range n.rel.affectedSets(a.src) {
		n.blocked[s] = true
	}
	if a.src.Primitive == nil {
		n.blockedNodes[a.src.OnNode] = true
	}
}

// isBlocked reports whether an action affects a node or a set of related resources that must not get
// new actions yet.
func (n *planner) isBlocked(a *graph.Action) bool {
	return a.Primitive == nil && n.blockedNodes[a.OnNode] ||
		slices.ContainsFunc(n.rel.affectedSets(a), func(s string) bool { return n.blocked[s] })
}

// isAdopted reports whether the new graph takes over a running action from the previous transition.
func (n *planner) isAdopted(a *trackedAction) bool {
	return a.state == Running && n.hasCounterpart[a] && (isFencing(a.src) || !n.isBlocked(a.src))
}

// isAlreadyRunning reports whether an action of the new graph is already running.
func (n *planner) isAlreadyRunning(a *graph.Action) bool {
	return n.counterparts[a.ID] != nil && n.isAdopted(n.counterparts[a.ID])
}

// isCarriedOver reports whether an unfinished action of the previous transition has to be copied into the plan. It
// returns false if the new graph already takes the action over.
func (n *planner) isCarriedOver(a *trackedAction) bool {
	switch {
	case a.src.Kind == graph.PseudoEvent || !n.remaining[a.syn] || a.state >= Done || n.isAdopted(a):
		return false
	case isFencing(a.src):
		return a.state == Running
	}
	return n.isBlocked(a.src)
}

// haveSameParams reports whether two actions have the same parameters. It ignores:
//
//   - the notification data, except in notify actions;
//   - the clone instance number, because the next plan may renumber the instances
//     of an anonymous clone;
//   - the list of the resource's prerequisites, which does not affect the agent.
func haveSameParams(a, b *graph.Action) bool { return maps.Equal(params(a), params(b)) }

func params(a *graph.Action) map[string]string {
	m := a.Parameters()
	delete(m, "CRM_meta_clone")
	delete(m, status.PrerequisitesParam)
	if a.Operation != "notify" {
		maps.DeleteFunc(m, func(k, _ string) bool { return strings.HasPrefix(k, "CRM_meta_notify") })
	}
	return m
}

func isFencing(a *graph.Action) bool { return a.Operation == "stonith" }

// areInputsSatisfied reports whether a synapse of the new graph has nothing left to wait for. An input that refers
// to a real action is satisfied if that action has completed. An input that refers to a pseudo event is satisfied
// if all inputs of the pseudo event are satisfied. The argument "seen" is used to detect cycles among pseudo
// events.
func (n *planner) areInputsSatisfied(s *graph.Synapse, seen map[int]bool) bool {
	for _, in := range s.Inputs {
		if a := n.counterparts[in.ActionID]; a != nil && a.state == Done {
			continue
		}
		from := n.synapse[in.ActionID]
		if from == nil || seen[in.ActionID] || from.Actions[0].Kind != graph.PseudoEvent {
			return false
		}
		seen[in.ActionID] = true
		if !n.areInputsSatisfied(from, seen) {
			return false
		}
		delete(seen, in.ActionID)
	}
	return true
}

// mustWait reports whether an action of the new graph has to wait for another plan.
func (n *planner) mustWait(a *graph.Action) bool {
	switch {
	case a.Kind == graph.PseudoEvent || n.isAlreadyRunning(a):
		return false
	case isFencing(a):
		// A fencing action waits in only two cases: another fencing action against the same
		// node is running, or the node is a remote node that is being reconnected.
		return n.hasRunningAction(a.OnNode, func(o *trackedAction) bool { return isFencing(o.src) && n.isCarriedOver(o) }) ||
			n.isReconnecting(a.OnNode)
	case a.FencesGuest():
		// Like any other fencing, this stop does not wait for the resources in the guest or for related resources.
		return n.blockedNodes[a.OnNode] || n.hasUnseenAction(a.Primitive.ID)
	case isProbe(a) && n.hasRunningAction(a.OnNode, func(o *trackedAction) bool { return isFencing(o.src) }):
		// The node has rejoined the cluster while a fencing action against it is still running, so the node might go
		// down at any moment. Do not delay the node's probes, which show what resources run on the node. If the node
		// goes down before it has been probed, the DC has to fence it a second time.
		return n.isBlocked(a)
	case isProbe(a) && a.RouterNode != "" && a.RouterNode != a.OnNode:
		// Probe a remote node as early as possible. If the connection to the remote node were lost before the
		// probe, the node might have to be fenced. The probe therefore waits only for actions that affect the
		// remote node itself.
		return n.blockedNodes[a.OnNode] || n.blocked[n.rel.setOf(a.OnNode)] ||
			n.isBlocked(a) && (n.migrationNodes[a.OnNode] || n.hasRunningAction(a.OnNode, n.isCarriedOver))
	case a.Operation == "do_shutdown":
		return n.isBlocked(a) || n.migrationNodes[a.OnNode] || n.unsettledNodes[a.OnNode]
	case a.Operation == "stop" && a.Primitive != nil && n.migrationNodes[a.Primitive.ID]:
		return true // stopping the connection is the equivalent of a shutdown for a remote node
	case a.Operation == "migrate_to" && a.OfConnection() && n.owesNotification(a.Primitive.ID):
		return true // The notification is still routed through the node that holds the connection now.
	case a.Operation == "migrate_to" && n.mustArrivalWait(a):
		return true
	}
	return n.blockedNodes[a.OnNode] || n.isBlocked(a)
}

// mustArrivalWait reports whether the second step of a migration (migrate_from) has to wait
// for another plan. Its argument is the first step (migrate_to). If the second step has to
// wait, the first step must not run either, because it would activate the resource on a target
// node that may be going down.
func (n *planner) mustArrivalWait(to *graph.Action) bool {
	id := identityOf(to)
	id.operation, id.node = "migrate_from", to.Attr("CRM_meta_migrate_target")
	from := n.byIdentity[id]
	return from != nil && n.mustWait(from)
}

// isReconnecting reports whether the cluster is restoring the connection to a remote node without the scheduler's
// knowledge. This is the case if a migrate_from of the node's connection resource is running and is not part of the new
// graph. A migrate_from that finished while the scheduler was running counts too. The scheduler considers the remote
// node unreachable in this situation, although the connection is about to be restored.
func (n *planner) isReconnecting(node string) bool {
	for _, a := range n.l.acts {
		isArrival := a.src.Operation == "migrate_from" && a.src.OfConnection() && a.src.Primitive.ID == node
		if isArrival && (a.state == Running && n.isCarriedOver(a) || a.outcomeUnknown && !n.hasCounterpart[a]) {
			return true
		}
	}
	return false
}

// owesNotification reports whether the previous transition has yet to notify an instance on the given node.
func (n *planner) owesNotification(node string) bool {
	for _, a := range n.l.acts {
		if a.src.Kind == graph.RscOp && a.src.Operation == "notify" && a.src.OnNode == node && n.isCarriedOver(a) {
			return true
		}
	}
	return false
}

// hasUnseenAction reports whether the previous transition has fired an action of the given primitive whose result the
// scheduler did not see.
func (n *planner) hasUnseenAction(primitive string) bool {
	for _, a := range n.l.acts {
		if a.outcomeUnknown && a.src.Primitive != nil && a.src.Primitive.ID == primitive {
			return true
		}
	}
	return false
}

// hasRunningAction reports whether any running action on the node satisfies the given
// predicate.
func (n *planner) hasRunningAction(node string, like func(*trackedAction) bool) bool {
	return slices.ContainsFunc(n.runningOn[node], like)
}
