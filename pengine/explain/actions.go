// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// explainBlocked finds out why the actions of a resource cannot run.
func (x *search) explainBlocked(t *sched.ResourceTrace, depth int) {
	for i := range t.Actions {
		a := &t.Actions[i]
		if a.Runnable || a.Task != "start" && a.Task != "promote" && a.Task != "stop" && a.Task != "demote" {
			continue
		}
		x.explainClearedFlag(t, a, "runnable", depth)
		if n := x.v.node(a.Node); n != nil {
			x.explainIfUnavailable(n, depth)
		}
		x.addQuorumCause(t.Resource)
		if len(a.Losses) == 0 && a.Reason != "" && !x.shouldSkip("reason "+t.Resource.ID+a.Task, depth) {
			x.add(finding{
				Kind: KindReason,
				Node: a.Node,
				With: x.otherResourceID(t.Resource),
				Text: label(t.Resource) + ": the " + a.Task + " cannot run: " + a.Reason,
			})
		}
	}
}

func (x *search) addQuorumCause(r *status.Resource) {
	c := x.v.c
	if c.Quorate || c.Options.NoQuorum == status.NoQuorumIgnore {
		return
	}
	x.add(finding{
		Kind:  KindQuorum,
		ID:    "no-quorum-policy",
		With:  x.otherResourceID(r),
		Text:  "the cluster has no quorum and no-quorum-policy is " + c.Options.Text("no-quorum-policy"),
		edits: []Edit{{Kind: RegainQuorum}, {Kind: SetOption, Name: "no-quorum-policy", Value: "ignore"}},
	})
}

// explainClearedFlag finds out why an action is required, or why it cannot run. The argument
// "flag" selects the question:
//
//   - "optional": why is the action required?
//   - "runnable": why can the action not run?
//
// In both cases, the scheduler has cleared that flag of the action. The causes are the other
// actions that made the scheduler clear it.
func (x *search) explainClearedFlag(t *sched.ResourceTrace, a *sched.ActionTrace, flag string, depth int) {
	for _, l := range a.Losses {
		if l.Flag == "optional" && l.Resource == t.Resource.ID && l.Task == "" {
			x.addDefinitionChange(t.Resource, a.Node)
			continue
		}
		if l.Flag != flag || l.Resource == "" || x.shouldSkip("loss "+t.Resource.ID+a.Task+l.Resource+l.Task+flag, depth) {
			continue
		}
		other := x.v.byID[l.Resource]
		if other == nil {
			continue
		}
		if other.Resource == t.Resource ||
			other.Resource.Variant != status.Primitive && contains(other.Resource, t.Resource) {
			x.explainViaOwnAction(other, l, flag, depth)
			continue
		}
		f := finding{Kind: KindAction, Node: l.Node, With: l.Resource, Text: x.lossText(t, a, l, flag)}
		for _, tag := range []string{"rsc_order", "rsc_colocation"} {
			for _, id := range x.constraintsBetween(tag, t.Resource, other.Resource) {
				if f.ID == "" {
					f.ID = id
					f.Text += " (constraint " + id + ")"
				}
				f.edits = append(f.edits, Edit{Kind: RemoveConstraint, ID: id})
			}
		}
		x.add(f)
		if flag == "runnable" {
			x.explainDependency(other, depth+1)
		} else {
			x.explainDependencyActions(other, depth+1)
		}
	}
}

// explainViaOwnAction follows a chain of causes within one resource. Suppose that action B makes action A required or
// unrunnable. If B belongs to the same resource as A, or to an ancestor such as the resource's group, then B is not a
// useful explanation. The method therefore continues the search with the causes of B.
func (x *search) explainViaOwnAction(other *sched.ResourceTrace, l sched.LossTrace, flag string, depth int) {
	for i := range other.Actions {
		if b := &other.Actions[i]; b.Task == l.Task && (l.Node == "" || b.Node == l.Node) {
			x.explainClearedFlag(other, b, flag, depth+1)
			if flag == "optional" { // a stop may be required because the resource cannot start
				x.explainClearedFlag(other, b, "runnable", depth+1)
			}
		}
	}
}

func contains(outer, r *status.Resource) bool {
	for p := r.Parent; p != nil; p = p.Parent {
		if p == outer {
			return true
		}
	}
	return false
}

func (x *search) lossText(t *sched.ResourceTrace, a *sched.ActionTrace, l sched.LossTrace, flag string) string {
	task := l.Task
	if task == "" {
		task = "start"
	}
	what := "the " + a.Task + " of " + label(t.Resource)
	if flag == "runnable" {
		return what + " is blocked because it depends on the " + task + " of " + x.v.labelOf(l.Resource) + ", which cannot run"
	}
	return what + " is required because of the " + task + " of " + x.v.labelOf(l.Resource)
}

// explainDependencyActions finds out why a dependency has scheduled actions. A dependency is a resource that the
// queried resource depends on.
func (x *search) explainDependencyActions(t *sched.ResourceTrace, depth int) {
	if t == nil || x.shouldSkip("touched "+t.Resource.ID, depth) {
		return
	}
	if t.Resource.Variant != status.Primitive {
		for _, k := range x.v.placementPrimitives(t.Resource) {
			kt := x.v.trace(k)
			if f := x.v.outcome(k, kt.Assigned); f.Verb != "" {
				x.explainDependencyActions(kt, depth)
				return
			}
		}
		return
	}
	f := x.v.outcome(t.Resource, t.Assigned)
	switch {
	case f.Now == "" && f.Next != "":
		x.add(finding{
			Kind:  KindAction,
			With:  t.Resource.ID,
			Node:  f.Next,
			Text:  label(t.Resource) + " will be started on " + f.Next,
			edits: []Edit{{Kind: SetMeta, Resource: configID(t.Resource), Name: "target-role", Value: "Stopped"}},
		})
		return
	case f.Now != "" && f.Next != f.Now:
		x.explainNotOnNode(t, f.Now, depth)
		if f.Next == "" {
			x.explainDependency(t, depth)
		}
		return
	}
	x.explainRestart(t, f, depth)
}

// explainMoveOrRestart finds out why a resource moves or restarts.
func (x *search) explainMoveOrRestart(t *sched.ResourceTrace, f Fate) {
	if f.Now != "" && f.Next != f.Now {
		x.addFailures(t.Resource, f.Now)
		x.explainNotOnNode(t, f.Now, 0)
		if p := scoreOnNode(t, f.Now); p != nil && p.Score >= 0 && p.Available {
			x.explainPlacement(t, f.Next)
		}
	}
	x.explainRestart(t, f, 0)
}

// explainRestart finds out why a running resource has to be stopped and started.
func (x *search) explainRestart(t *sched.ResourceTrace, f Fate, depth int) {
	r := t.Resource
	x.addFailures(r, f.Now)
	if len(r.ActiveOn) > 1 {
		fd := finding{
			Kind: KindMultiple, With: x.otherResourceID(r), Text: label(r) + " is active on more than one node",
		}
		for _, n := range r.ActiveOn {
			fd.edits = append(fd.edits, Edit{Kind: Forget, Resource: status.StripInstance(r.ID), Node: n.Name})
		}
		h := findMetaOwner(r, "multiple-active")
		fd.edits = append(fd.edits, Edit{Kind: SetMeta, Resource: configID(h), Name: "multiple-active", Value: "block"})
		x.add(fd)
	}
	for i := range t.Actions {
		a := &t.Actions[i]
		if !a.Required || a.Task == "monitor" {
			continue
		}
		if strings.HasPrefix(a.Reason, "resource definition change") || strings.Contains(a.Reason, "changed") ||
			t.Reloading {
			x.addDefinitionChange(r, f.Now)
		}
		x.explainClearedFlag(t, a, "optional", depth)
		x.explainClearedFlag(t, a, "runnable", depth)
	}
	for h := r.Parent; h != nil; h = h.Parent {
		ht := x.v.trace(h)
		for i := range ht.Actions {
			x.explainClearedFlag(ht, &ht.Actions[i], "optional", depth+1)
		}
	}
	if f.Now != "" {
		if n := x.v.node(f.Now); n != nil && n.IsGuest() {
			x.explainDependencyActions(x.v.trace(n.Connection.Launcher), depth+1)
			x.explainDependencyActions(x.v.trace(n.Connection), depth+1)
		} else if n != nil && n.Remote && n.Connection != nil {
			x.explainDependencyActions(x.v.trace(n.Connection), depth+1)
		}
	}
	for _, n := range r.ActiveOn {
		x.explainIfUnavailable(n, depth)
	}
}

// addDefinitionChange records a cause: the resource's definition has changed since the
// resource started.
func (x *search) addDefinitionChange(r *status.Resource, node string) {
	x.add(finding{
		Kind:  KindChanged,
		Node:  node,
		ID:    r.ID,
		With:  x.otherResourceID(r),
		Text:  "the definition of " + label(r) + " has changed since it was started",
		edits: []Edit{{Kind: SetMeta, Resource: configID(r), Name: "is-managed", Value: "false"}},
	})
}

// explainPlacement finds out why a resource is placed on a node. It records why the resource prefers that node. It also
// records what keeps the resource off the other nodes.
func (x *search) explainPlacement(t *sched.ResourceTrace, node string) {
	if x.explainIfUnmanaged(t) {
		return
	}
	p := scoreOnNode(t, node)
	if p != nil {
		for i := range p.Steps {
			if s := &p.Steps[i]; s.Score > 0 {
				x.addScoreCause(t, p, s, 0)
			}
		}
	}
	for h := t.Resource.Parent; h != nil && t.Resource.Top(false).Variant == status.Clone; h = h.Parent {
		if hp := scoreOnNode(x.v.trace(h), node); hp != nil {
			for i := range hp.Steps {
				if s := &hp.Steps[i]; s.Score > 0 {
					x.addScoreCause(x.v.trace(h), hp, s, 0)
				}
			}
		}
	}
	for _, n := range x.v.c.Nodes {
		if n.Name == node || n.IsGuest() && scoreOnNode(t, n.Name) == nil {
			continue
		}
		if q := scoreOnNode(t, n.Name); q == nil || p == nil || q.Score < p.Score || !q.Available {
			x.explainNotOnNode(t, n.Name, 0)
		} else {
			x.explainLowerScore(t, q, 0)
		}
	}
	if len(x.found) == 0 {
		x.add(finding{Kind: KindTie, Node: node, Text: node + ": no other node has a higher score"})
	}
}

// promotionEdits returns the edits that set the resource's promotion score on a node.
func (x *search) promotionEdits(r *status.Resource, node, value string) []Edit {
	n := x.v.node(node)
	if n == nil {
		return nil
	}
	return []Edit{x.setAttr(node, promotionAttr(r, n), value)}
}

// promotionAttr returns the name of the node attribute that holds a resource's promotion score.
func promotionAttr(r *status.Resource, n *status.Node) string {
	if _, has := n.Attrs["master-"+r.HistoryID]; has && r.HistoryID != "" {
		return "master-" + r.HistoryID
	}
	return "master-" + label(r)
}

// describePromotionScore says what the promotion score of an instance means for its promotion on a node.
func (x *search) describePromotionScore(t *sched.ResourceTrace, node string) string {
	r, n := t.Resource, x.v.node(node)
	if t.Promotion >= 0 || n == nil {
		return "the promotion score of " + label(r) + " is " + t.Promotion.String()
	}
	instance := r
	if r.Parent != nil && r.Parent.Variant == status.Group {
		instance = r.Parent // the scores of the members add up
	}
	var total status.Score
	set := false
	for _, m := range x.v.primitives(instance) {
		text, _ := n.Attr(promotionAttr(m.Resource, n), r.Meta["container-attribute-target"], status.CurrentHost)
		score, _ := status.ParseScore(text, 0)
		total, set = total.Add(score), set || text != ""
	}
	switch {
	case !set:
		return "the agent of " + label(r) + " has not offered this copy for promotion (it has set no promotion score)"
	case total < 0:
		return "the agent of " + label(r) + " has ruled out promoting this copy (promotion score " + total.String() + ")"
	}
	return "the configuration keeps " + label(r) + " from being promoted"
}

// explainNothingPromoted finds out, for each node, why the instance on that node is not promoted.
func (x *search) explainNothingPromoted(s *subject) {
	for _, t := range s.prims {
		if f := x.v.outcome(t.Resource, t.Assigned); f.Next != "" {
			x.explainNotPromoted(t, f.Next)
		}
	}
	for _, n := range x.v.c.Nodes { // a node without an instance may have the current data
		if !n.IsGuest() && !outcomeOnNode(x.v.outcomes(s), n.Name).active {
			x.explainIfUnavailable(n, 0)
			x.addFailures(s.prims[0].Resource, n.Name)
		}
	}
}

// explainNotPromoted finds out why an instance is demoted or is not promoted.
func (x *search) explainNotPromoted(t *sched.ResourceTrace, node string) {
	r := t.Resource
	top := r.Top(false)
	if x.findGlobalCauses(t) {
		return
	}
	x.explainIfUnmanaged(t)
	x.addFailures(r, node)
	if role, ok := r.TargetRole(); ok {
		h := findMetaOwner(r, "target-role")
		x.add(finding{
			Kind:  string(sched.CauseTargetRole),
			ID:    configID(h),
			Text:  "target-role of " + configID(h) + " is " + role.String(),
			edits: []Edit{{Kind: SetMeta, Resource: configID(h), Name: "target-role", Value: "Promoted"}},
		})
	}
	if t.Assigned != node {
		x.explainNotOnNode(t, node, 0)
	}
	if x.v.outcome(r, t.Assigned).Next != "" {
		x.add(finding{
			Kind:  KindRole,
			Node:  node,
			ID:    r.ID,
			Score: t.Promotion.String(),
			Text:  node + ": " + x.describePromotionScore(t, node),
			edits: x.promotionEdits(r, node, "INFINITY"),
		})
	}
	promoted := 0
	for _, k := range x.v.primitives(top) {
		if x.v.outcome(k.Resource, k.Assigned).NextRole == status.RolePromoted {
			promoted++
		}
	}
	if promoted >= top.PromotedMax {
		x.add(finding{
			Kind:  string(sched.CauseInstances),
			ID:    "promoted-max",
			With:  top.ID,
			Text:  top.ID + " has reached promoted-max (promoted instances: " + strconv.Itoa(promoted) + ")",
			edits: []Edit{{Kind: SetMeta, Resource: configID(top), Name: "promoted-max", Value: strconv.Itoa(promoted + 1)}},
		})
	}
	x.addRoleConstraints(r)
	x.checkTickets(r)
	x.explainBlocked(t, 0)
	x.explainRestart(t, x.v.outcome(r, t.Assigned), 0)
}

// addRoleConstraints records the constraints that apply to the promoted role of the resource.
func (x *search) addRoleConstraints(r *status.Resource) {
	for i := range x.constraints {
		k := &x.constraints[i]
		if !k.mentions(r) || k.tag == "rsc_order" || k.tag == "rsc_ticket" || !namesRole(k) {
			continue
		}
		if dependent := x.v.resource(document.Get(k.e, "rsc")); k.tag == "rsc_colocation" && dependent != nil &&
			dependent.Top(true) != r.Top(true) && x.verdict.root != nil {
			continue // a resource that follows the promoted instance cannot prevent the promotion
		}
		if score, _ := status.ParseScore(document.Get(k.e, "score"), 0); k.tag == "rsc_location" && score > 0 && x.verdict.root != nil {
			continue // nor can a preference
		}
		x.add(finding{
			Kind:  string(sched.CauseLocation),
			ID:    k.id,
			Text:  "constraint " + k.id + " applies to the promoted role",
			edits: []Edit{{Kind: RemoveConstraint, ID: k.id}},
		})
	}
}

func namesRole(k *constraint) bool {
	for _, e := range append(k.e.FindElements(".//*"), k.e) {
		for _, name := range []string{"role", "rsc-role", "with-rsc-role"} {
			if status.ParseRole(e.SelectAttrValue(name, "")) == status.RolePromoted {
				return true
			}
		}
	}
	return false
}

// explainPromoted finds out why an instance is promoted.
func (x *search) explainPromoted(t *sched.ResourceTrace, node string) {
	r := t.Resource
	if x.explainIfUnmanaged(t) {
		return
	}
	x.add(finding{
		Kind:  KindRole,
		Node:  node,
		ID:    r.ID,
		Score: t.Promotion.String(),
		Text:  node + ": the promotion score of " + label(r) + " is " + t.Promotion.String(),
		edits: append(x.promotionEdits(r, node, "-INFINITY"), x.promotionEdits(r, node, "")...),
	})
	x.addRoleConstraints(r)
	for _, k := range x.v.primitives(r.Top(false)) {
		if k == t || k.Assigned == "" || k.Assigned == node || !x.v.areEquivalent(k.Resource, r) {
			continue
		}
		x.add(finding{
			Kind:  KindRole,
			Node:  k.Assigned,
			ID:    k.Resource.ID,
			With:  k.Resource.ID,
			Score: k.Promotion.String(),
			Text:  k.Assigned + ": the promotion score of " + label(k.Resource) + " is " + k.Promotion.String(),
			edits: x.promotionEdits(k.Resource, k.Assigned, "INFINITY"),
		})
	}
}
