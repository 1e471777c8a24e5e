// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// These kinds of [Cause] are unrelated to node scores. The sched package defines the kinds
// that come from node scores.
const (
	KindUnmanaged = "unmanaged"   // the cluster does not manage the resource
	KindBlocked   = "blocked"     // the resource is blocked until a failure is cleaned up
	KindStopAll   = "stop-all"    // the stop-all-resources option is set
	KindNoFencing = "no-fencing"  // fencing is enabled, but there is no fence device
	KindRemoved   = "removed"     // the resource was removed from the configuration
	KindOffline   = "offline"     // the node is not a cluster member
	KindUnclean   = "unclean"     // the node has to be fenced
	KindAwaited   = "awaited"     // a start is waiting for the node to be fenced
	KindStandby   = "standby"     // the node is in standby
	KindMaint     = "maintenance" // the node is in maintenance mode
	KindShutdown  = "shutdown"    // the node is shutting down
	KindPending   = "pending"     // the node has not joined yet
	KindOptIn     = "opt-in"      // symmetric-cluster is false and no constraint allows the node
	KindScore     = "score"       // another node has a higher score
	KindTie       = "tie"         // the nodes have equal scores
	KindAction    = "action"      // an action of another resource is the cause
	KindQuorum    = "quorum"      // the cluster has no quorum
	KindFailure   = "failure"     // an operation failed
	KindChanged   = "changed"     // the resource's definition has changed
	KindMultiple  = "multiple"    // the resource is active on more than one node
	KindRole      = "role"        // the promotion score of a clone instance is the cause
	KindReason    = "reason"      // the reason that the scheduler gave for an action
	KindSchedule  = "schedule"    // a date rule keeps the resource stopped
	KindWaiting   = "waiting"     // the resource waits for the dependency named by With
)

// findCauses finds the reasons for the scheduler's decision about one resource instance.
func (x *search) findCauses(f Fate, node string) {
	t := x.instance(f)
	for _, c := range x.pendingFencingCauses(t) {
		x.add(c)
	}
	switch x.goal.aim {
	case aimRun:
		x.explainNotOnNode(t, node, 0)
	case aimRunAny:
		x.explainStopped(t, f, node)
	case aimLeave:
		if f.Blocked {
			x.explainBlocked(t, 0)
		}
		x.explainPlacement(t, node)
	case aimKeep:
		x.explainMoveOrRestart(t, f)
	case aimPromote:
		x.explainNotPromoted(t, node)
	case aimUnpromote:
		x.explainPromoted(t, node)
	}
	if len(x.found) == 0 && f.Reason != "" {
		x.add(finding{Kind: KindReason, Text: x.subject.name + ": " + f.Reason})
	}
}

// pendingFencingCauses returns one cause for each node that must be fenced before the
// resource can start. Users need to know about these nodes: if fencing fails, the resource
// stays stopped even though healthy nodes are available.
func (e *Explainer) pendingFencingCauses(t *sched.ResourceTrace) []finding {
	starts := slices.ContainsFunc(t.Actions, func(a sched.ActionTrace) bool { return a.Task == "start" && a.Required })
	needs := t.Resource.ActionRequires("start")
	if !starts || needs == status.RequiresNothing {
		return nil
	}
	var list []finding
	for _, n := range e.v.result.Fence {
		if needs == status.RequiresQuorum && t.Resource.Probed.Has(e.v.node(n)) {
			continue // a probe has shown that the resource is not running on that node
		}
		list = append(list, finding{
			Kind: KindAwaited, Node: n,
			Text: "the start is waiting for " + n + " to be fenced. If fencing fails and you are sure that " +
				"the node is powered off, run: stonith_admin --confirm " + quote.Shell(n),
		})
	}
	return list
}

// shouldSkip keeps the search for causes from repeating itself or growing too large. It returns
// true if the search step with this key was already taken, or if a search limit has been reached.
// Otherwise, it marks the step as taken and returns false.
func (x *search) shouldSkip(key string, depth int) bool {
	if depth > maxDepth || x.seen[key] || len(x.found) >= maxFound {
		return true
	}
	x.seen[key] = true
	return false
}

// explainStopped finds out why a resource stops or is not running on any node.
func (x *search) explainStopped(t *sched.ResourceTrace, f Fate, node string) {
	x.explainIfUnmanaged(t)
	x.explainBlocked(t, 0)
	if node != "" {
		x.explainNotOnNode(t, node, 0)
	}
	for _, n := range x.v.c.Nodes {
		if n.Name != node && (!n.IsGuest() || scoreOnNode(t, n.Name) != nil) {
			x.explainNotOnNode(t, n.Name, 0)
		}
	}
	if f.Now != "" {
		x.addFailures(t.Resource, f.Now)
	}
}

// findGlobalCauses finds the causes that keep a resource stopped on all nodes. It
// returns true if there is no need to look for further causes.
func (x *search) findGlobalCauses(t *sched.ResourceTrace) bool {
	r, c := t.Resource, x.v.c
	say := func(kind, id, text string, edits ...Edit) {
		x.add(finding{Kind: kind, ID: id, With: x.otherResourceID(r), Text: text, edits: edits})
	}
	switch {
	case r.Is(status.Removed):
		say(KindRemoved, r.ID, label(r)+" is no longer in the configuration",
			Edit{Kind: SetOption, Name: "stop-removed-resources", Value: "false"})
		return true
	case c.Options.FencingEnabled && !c.HaveFencing:
		say(KindNoFencing, "fencing-enabled",
			"no resource can start because fencing is enabled but no fence device is configured",
			Edit{Kind: SetOption, Name: "fencing-enabled", Value: "false"})
		return true
	case c.Options.StopAll:
		say(KindStopAll, "stop-all-resources", "the option stop-all-resources is set",
			Edit{Kind: SetOption, Name: "stop-all-resources", Value: "false"})
		return true
	}
	x.addTargetRoleCause(r)
	if !c.Quorate && (c.Options.NoQuorum != status.NoQuorumIgnore) {
		say(KindQuorum, "no-quorum-policy",
			"the cluster has no quorum and no-quorum-policy is "+c.Options.Text("no-quorum-policy"),
			Edit{Kind: RegainQuorum}, Edit{Kind: SetOption, Name: "no-quorum-policy", Value: "ignore"})
	}
	return false
}

// otherResourceID returns the ID of r for use in Cause.With. It returns "" if r is the queried resource
// itself.
func (x *search) otherResourceID(r *status.Resource) string {
	if x.subject != nil && r != nil {
		for _, t := range x.subject.prims {
			if t.Resource == r {
				return ""
			}
		}
	}
	return r.ID
}

func (x *search) addTargetRoleCause(r *status.Resource) {
	role, ok := r.TargetRole()
	if !ok || role != status.RoleStopped {
		return
	}
	h := findMetaOwner(r, "target-role")
	x.add(finding{
		Kind: string(sched.CauseTargetRole),
		ID:   configID(h),
		With: x.otherResourceID(r),
		Text: "target-role of " + configID(h) + " is " + role.String(),
		edits: []Edit{
			{Kind: SetMeta, Resource: configID(h), Name: "target-role", Value: "Started"},
			{Kind: SetMeta, Resource: configID(r), Name: "target-role", Value: "Started"},
		},
	})
}

// explainIfUnmanaged reports whether the resource is unmanaged and, if so, records why.
func (x *search) explainIfUnmanaged(t *sched.ResourceTrace) bool {
	r, c := t.Resource, x.v.c
	if r.Is(status.Managed) {
		return false
	}
	edits := []Edit{}
	id, text := r.ID, label(r)+" is unmanaged"
	switch {
	case r.Is(status.Removed) && !c.Options.StopRemovedResources:
		x.add(finding{
			Kind:  KindRemoved,
			ID:    r.ID,
			Text:  label(r) + " is no longer in the configuration, and stop-removed-resources is false",
			edits: []Edit{{Kind: SetOption, Name: "stop-removed-resources", Value: "true"}},
		})
		return true
	case r.Is(status.Blocked):
		x.add(finding{
			Kind: KindBlocked, ID: r.ID, Text: label(r) + " is blocked until its failure is cleaned up",
			edits: x.cleanupEdits(r, ""),
		})
		x.addFailures(r, "")
		x.checkTickets(r)
		return true
	case c.Options.Maintenance:
		text, id = "the cluster is in maintenance mode", "maintenance-mode"
		edits = append(edits, Edit{Kind: SetOption, Name: "maintenance-mode", Value: "false"})
	}
	for _, n := range r.ActiveOn {
		if n.Maintenance {
			text, id = n.Name+" is in maintenance mode", n.Name
			edits = append(edits, x.setAttr(n.Name, "maintenance", ""))
		}
	}
	for _, name := range []string{"is-managed", "maintenance"} {
		h, value := findMetaOwner(r, name), "true"
		if name == "maintenance" {
			value = "false"
		}
		edits = append(edits, Edit{Kind: SetMeta, Resource: configID(h), Name: name, Value: value})
	}
	x.add(finding{Kind: KindUnmanaged, ID: id, Text: text, edits: edits})
	x.checkTickets(r)
	return true
}

// cleanupEdits returns the edits that clear a resource's failures.
func (x *search) cleanupEdits(r *status.Resource, node string) []Edit {
	id := status.StripInstance(r.ID)
	if r.Is(status.Unique) {
		id = r.ID
	}
	if node != "" {
		return []Edit{
			{Kind: CleanUp, Resource: id, Node: node},
			{Kind: CleanUp, Resource: id},
			{Kind: Forget, Resource: id, Node: node},
		}
	}
	return []Edit{{Kind: CleanUp, Resource: id}}
}

// checkTickets checks the tickets that the resource depends on. It records a cause
// for each ticket that is not granted or is in standby.
func (x *search) checkTickets(r *status.Resource) {
	for _, id := range x.missingTickets(r) {
		x.addTicketCause(r, id, "")
	}
}

// missingTickets returns the tickets that the resource depends on, and that are not granted or are in standby.
func (e *Explainer) missingTickets(r *status.Resource) []string {
	var out []string
	for i := range e.tickets {
		if k := &e.tickets[i]; k.mentions(r) {
			id := document.Get(k.e, "ticket")
			if t := e.v.c.Tickets[id]; t == nil || !t.Granted || t.Standby {
				out = append(out, id)
			}
		}
	}
	return out
}

func (x *search) addTicketCause(r *status.Resource, id, node string) {
	f := finding{
		Kind:  string(sched.CauseTicket),
		ID:    id,
		With:  x.otherResourceID(r),
		Score: "-INFINITY",
		Text:  label(r) + " needs ticket " + id + ", which is not granted or is in standby",
		edits: []Edit{{Kind: GrantTicket, ID: id}},
	}
	for i := range x.constraints {
		if k := &x.constraints[i]; k.tag == "rsc_ticket" && k.mentions(r) && k.e.SelectAttrValue("ticket", "") == id {
			f.edits = append(f.edits, Edit{Kind: RemoveConstraint, ID: k.id})
		}
	}
	x.add(f)
}

// explainIfUnavailable reports whether a node is unable to run resources. If so, it records
// why.
func (x *search) explainIfUnavailable(n *status.Node, depth int) bool {
	if canRunResources(n) && !n.Pending {
		return false
	}
	up := []Edit{{Kind: BringUp, Node: n.Name}}
	say := func(kind, text string, edits ...Edit) {
		x.add(finding{Kind: kind, Node: n.Name, Text: n.Name + ": " + text, edits: edits})
	}
	if n.Remote && n.Connection != nil && !n.Online {
		say(KindOffline, "the node's connection resource "+n.Connection.ID+" is not running",
			Edit{Kind: CleanUp, Resource: n.Connection.ID})
		x.addFailures(n.Connection, "")
		if t := x.v.trace(n.Connection); t != nil && !x.shouldSkip("conn "+n.Name, depth) {
			x.explainDependency(t, depth+1)
		}
		return true
	}
	if n.Unclean {
		var edits []Edit
		for _, f := range x.v.c.Failed {
			if f.Node == n {
				edits = append(edits, x.cleanupEdits(f.Rsc, n.Name)[0])
			}
		}
		say(KindUnclean, "the node is unclean and has to be fenced"+x.fencingReason(n), append(edits, up...)...)
	} else if !n.Online {
		say(KindOffline, "the node is offline", up...)
	}
	if n.Pending {
		say(KindPending, "the node has not joined the cluster yet", up...)
	}
	if n.Standby {
		edits := []Edit{x.setAttr(n.Name, "standby", "")}
		if n.StandbyOnFail {
			for _, f := range x.v.c.Failed {
				if f.Node == n {
					edits = append(edits, x.cleanupEdits(f.Rsc, n.Name)[0])
				}
			}
		}
		say(KindStandby, "the node is in standby", edits...)
	}
	if n.Maintenance {
		say(KindMaint, "the node is in maintenance mode", x.setAttr(n.Name, "maintenance", ""))
	}
	if n.Online && n.Shutdown {
		say(KindShutdown, "the node is shutting down", up...)
	}
	return true
}

func (x *search) fencingReason(n *status.Node) string {
	for _, c := range x.v.result.Changes {
		if c.Node == n.Name && strings.HasPrefix(c.Verb, "Fence") && c.Reason != "" {
			return ": " + c.Reason
		}
	}
	return ""
}

// explainDependency finds out why a dependency of the queried resource is stopped or is being
// disrupted.
func (x *search) explainDependency(t *sched.ResourceTrace, depth int) {
	if t == nil || x.shouldSkip("down "+t.Resource.ID, depth) {
		return
	}
	r := t.Resource
	if r.Variant != status.Primitive {
		for _, k := range x.v.placementPrimitives(r) {
			kt := x.v.trace(k)
			if f := x.v.outcome(k, kt.Assigned); f.Next == "" || f.Verb != "" {
				x.explainDependency(kt, depth)
				return
			}
		}
		return
	}
	f := x.v.outcome(r, t.Assigned)
	x.explainIfUnmanaged(t)
	x.explainBlocked(t, depth)
	if f.Next == "" {
		for _, n := range x.v.c.Nodes {
			x.explainNotOnNode(t, n.Name, depth)
		}
	}
	x.addFailures(r, "")
	if f.Now != "" && f.Next != f.Now {
		x.explainNotOnNode(t, f.Now, depth)
	}
}
