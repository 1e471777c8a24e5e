// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// explainNotOnNode finds out what keeps a primitive off a node.
func (x *search) explainNotOnNode(t *sched.ResourceTrace, node string, depth int) {
	if t == nil || x.shouldSkip("not "+t.Resource.ID+" "+node, depth) {
		return
	}
	r := t.Resource
	n := x.v.node(node)
	if x.findGlobalCauses(t) || n == nil {
		return
	}
	if t.Assigned != node || !r.Is(status.Managed) {
		x.explainIfUnmanaged(t)
	}
	x.explainIfUnavailable(n, depth)
	if f := x.v.outcome(r, t.Assigned); f.Blocked || f.Verb == "Stop" && t.Assigned != "" {
		x.explainBlocked(t, depth)
	}
	x.explainUnassigned(t, depth)
	if x.explainViaContainer(t, n, depth) {
		return
	}
	p := scoreOnNode(t, node)
	switch {
	case p == nil:
		x.addOptInCause(r, node)
	case t.Assigned == node:
		x.explainBlocked(t, depth)
	default:
		x.explainNegativeScore(t, p, depth)
		if p.Score >= 0 && p.Available {
			x.explainLowerScore(t, p, depth)
		}
	}
	for h := r.Parent; h != nil; h = h.Parent { // check the enclosing groups and clones too
		ht := x.v.trace(h)
		if hp := scoreOnNode(ht, node); hp != nil && hp.Score < 0 {
			x.explainNegativeScore(ht, hp, depth)
		} else if ht != nil && hp == nil && h.Variant != status.BundleVariant {
			x.addOptInCause(h, node)
		}
	}
	x.checkCloneMax(t, depth)
}

// explainUnassigned finds out why the scheduler withdrew a resource's assignment to a node.
func (x *search) explainUnassigned(t *sched.ResourceTrace, depth int) {
	u := t.Unplaced
	if u == nil || x.shouldSkip("unplaced "+t.Resource.ID, depth) {
		return
	}
	other := x.v.byID[u.With]
	if other == nil {
		return
	}
	tag, text := "rsc_colocation", label(t.Resource)+" has to run with "+x.v.labelOf(u.With)+", which has no instance on a suitable node"
	if u.Kind == sched.CauseOrder {
		tag, text = "rsc_order", label(t.Resource)+" has to start after "+x.v.labelOf(u.With)+", which has no instance on a suitable node"
	}
	f := finding{Kind: string(u.Kind), With: u.With, Text: text}
	for _, id := range x.constraintsBetween(tag, t.Resource, other.Resource) {
		if f.ID == "" {
			f.ID = id
			f.Text += " (constraint " + id + ")"
		}
		f.edits = append(f.edits, Edit{Kind: RemoveConstraint, ID: id})
	}
	x.add(f)
	x.explainDependency(other, depth+1)
}

// explainViaContainer explains the placement of a resource inside a bundle. Such a resource
// runs wherever its container runs, so the function explains the container's placement. It
// returns true if the caller does not need to look for further causes.
func (x *search) explainViaContainer(t *sched.ResourceTrace, n *status.Node, depth int) bool {
	r := t.Resource
	if !r.InBundle() || r.Is(status.ReplicaContainer) {
		return false
	}
	b := r.Top(true)
	if n.IsGuest() && n.Connection.Top(true) == b {
		if l := x.v.trace(n.Connection.Launcher); l != nil {
			if f := x.v.outcome(l.Resource, l.Assigned); f.Next == "" || f.Verb != "" {
				x.add(finding{
					Kind: string(sched.CauseContainer),
					Node: n.Name,
					With: l.Resource.ID,
					Text: n.Name + ": its container " + l.Resource.ID + " " + shortOutcome(f),
				})
				x.explainDependency(l, depth+1)
			}
		}
		return false
	}
	for _, k := range x.v.placementPrimitives(b) {
		kt := x.v.trace(k)
		if !n.IsGuest() && kt.Assigned != n.Name {
			x.add(finding{
				Kind: string(sched.CauseContainer),
				Node: n.Name,
				With: k.ID,
				Text: n.Name + ": " + label(r) + " can run only on nodes that host a container of " + b.ID,
			})
			x.explainNotOnNode(kt, n.Name, depth+1)
			return true
		}
	}
	return false
}

// shortOutcome describes an outcome in a short verb phrase. It is used for the resources
// that the queried resource depends on.
func shortOutcome(f Fate) string {
	switch {
	case f.Verb == "Stop":
		return "stops on " + f.Now
	case f.Verb == "Start" && f.Blocked:
		return "cannot start"
	case f.Verb != "":
		return "is scheduled to " + strings.ToLower(f.Verb)
	case f.Next == "":
		return "is not running"
	}
	return "runs on " + f.Next
}

// addOptInCause records that no constraint allows the resource on a node in an opt-in cluster.
func (x *search) addOptInCause(r *status.Resource, node string) {
	if x.v.c.Options.SymmetricCluster && !r.Is(status.ExclusiveProbes) {
		return
	}
	x.add(finding{
		Kind: KindOptIn,
		Node: node,
		ID:   "symmetric-cluster",
		With: x.otherResourceID(r),
		Text: node + ": no location constraint allows " + label(r) + " on this node " +
			"(one is required if symmetric-cluster=false or resource-discovery=exclusive)",
		edits: []Edit{
			{Kind: Allow, Resource: topID(r), Node: node},
			{Kind: SetOption, Name: "symmetric-cluster", Value: "true"},
		},
	})
}

// explainNegativeScore explains why the resource has a negative score on a node. It records a
// cause for each contribution that makes the score negative.
func (x *search) explainNegativeScore(t *sched.ResourceTrace, p *sched.PlaceTrace, depth int) {
	if p.Score >= 0 || x.shouldSkip("bans "+t.Resource.ID+" "+p.Node, depth) {
		return
	}
	for i := range p.Steps {
		s := &p.Steps[i]
		if s.Score >= 0 {
			continue
		}
		switch s.Kind {
		case sched.CauseElsewhere, sched.CauseDependent, sched.CauseColocation, sched.CauseInstances:
			if !p.Available { // these scores are only a consequence of the node being unavailable
				continue
			}
		}
		x.addScoreCause(t, p, s, depth)
	}
}

// explainLowerScore finds out why the scheduler assigned a resource to one node rather than to an alternative
// node. The argument p is the trace of the resource's score on the alternative node.
func (x *search) explainLowerScore(t *sched.ResourceTrace, p *sched.PlaceTrace, depth int) {
	best := scoreOnNode(t, t.Assigned)
	if best == nil || best == p || x.shouldSkip("worse "+t.Resource.ID+" "+p.Node, depth) {
		return
	}
	id := label(t.Resource)
	if p.Score == best.Score {
		x.add(finding{
			Kind: KindTie, Node: p.Node, With: x.otherResourceID(t.Resource), Score: p.Score.String(),
			Text: p.Node + ": " + id + " has the same score (" + p.Score.String() + ") here as on " + best.Node +
				"; a tie goes to the node with fewer resources, or else to the node whose name sorts first",
		})
	} else {
		x.add(finding{
			Kind: KindScore, Node: p.Node, With: x.otherResourceID(t.Resource), Score: p.Score.String(),
			Text: id + " has a higher score on " + best.Node + " (" + best.Score.String() + ") than on " +
				p.Node + " (" + p.Score.String() + ")",
		})
	}
	for i := range best.Steps {
		if s := &best.Steps[i]; s.Score > 0 {
			x.addScoreCause(t, best, s, depth)
		}
	}
	for i := range p.Steps {
		if s := &p.Steps[i]; s.Score < 0 {
			x.addScoreCause(t, p, s, depth)
		}
	}
	x.suggestHigherScore(t, p, best)
	x.addUtilizationCause(t.Resource, p.Node)
}

// suggestHigherScore suggests raising the score of a location constraint. Suppose that the user asks why a resource
// does not run on node A, and that the scheduler chose node B. The suggested score makes A beat B. The argument p holds
// the resource's scores on A, and the argument "best" holds its scores on B.
func (x *search) suggestHigherScore(t *sched.ResourceTrace, p, best *sched.PlaceTrace) {
	need := best.Score - p.Score + 1
	for i := range p.Steps {
		s := &p.Steps[i]
		k := x.findConstraint(s.ID)
		if s.Kind != sched.CauseLocation || k == nil || s.Score >= status.Infinity || s.Score <= -status.Infinity {
			continue
		}
		tag := document.ByID(k.e, "", s.ID).Tag
		e := Edit{Kind: SetScore, ID: s.ID, Name: tag, Value: (s.Score + need).String()}
		x.add(finding{
			Kind:  string(s.Kind),
			Node:  p.Node,
			ID:    s.ID,
			With:  x.otherResourceID(t.Resource),
			Score: s.Score.String(),
			Text:  p.Node + ": constraint " + k.id + " gives this node a score of only " + s.Score.String(),
			edits: []Edit{e, {Kind: SetScore, ID: s.ID, Name: tag, Value: "INFINITY"}},
		})
	}
}

// addScoreCause records one contribution to a node score as a cause. It also records the
// edits that would remove the contribution.
func (x *search) addScoreCause(t *sched.ResourceTrace, p *sched.PlaceTrace, s *sched.Contribution, depth int) {
	r := t.Resource
	f := finding{Kind: string(s.Kind), Node: p.Node, ID: s.ID, With: s.With, Score: s.Score.String()}
	verb, who := scoreVerb(s.Score), ""
	if x.otherResourceID(r) != "" {
		who = label(r) + " is "
	}
	score := " (score " + s.Score.String() + ")"
	partner := x.v.byID[s.With]
	switch s.Kind {
	case sched.CauseLocation:
		k := x.findConstraint(s.ID)
		if k == nil {
			break
		}
		f.Text = who + verb + " by constraint " + k.id + score
		f.ID = k.id
		f.edits = append(f.edits, Edit{Kind: RemoveConstraint, ID: k.id})
		if n := x.v.node(p.Node); n != nil && document.Child(k.e, "rule") != nil {
			f.Text = who + verb + " by a rule of constraint " + k.id + score
			f.edits = append(x.ruleEdits(k, n), f.edits...)
		}
	case sched.CauseHealth:
		f.Text = who + verb + " because of the node's health attributes" + score
		f.edits = x.healthEdits(p.Node)
	case sched.CauseStickiness:
		f.Text = x.nameOf(r) + " is already running on this node (stickiness " + s.Score.String() + ")"
		f.edits = stickinessEdits(r)
	case sched.CauseFailCount:
		f = x.failCount(f, r, p.Node)
	case sched.CauseLock:
		f.Text = who + "locked to " + s.ID + " by shutdown-lock until that node rejoins"
		f.edits = []Edit{
			{Kind: SetOption, Name: "shutdown-lock", Value: "false"},
			{Kind: BringUp, Node: s.ID},
			{Kind: Forget, Resource: status.StripInstance(r.ID), Node: s.ID},
		}
	case sched.CauseTicket:
		x.addTicketCause(r, s.ID, p.Node)
		return
	case sched.CauseTargetRole:
		x.addTargetRoleCause(r)
		if s.ID == "" || s.ID == "target-role" {
			return
		}
		f.Text = label(r) + " must be stopped: " + s.ID
		x.addFailures(r, "")
	case sched.CauseCapacity:
		f.Text = "not enough free capacity for " + x.nameOf(r)
		f.edits = x.capacityEdits(r, p.Node)
	case sched.CauseInstances:
		x.checkCloneNodeMax(t, p.Node)
		x.checkCloneMax(t, depth)
		return
	case sched.CauseRemote:
		f.Text = x.nameOf(r) + " can run only on cluster nodes, not on remote or guest nodes"
	case sched.CauseDiscovery:
		f.Text = who + "allowed only on nodes that have a constraint with resource-discovery=exclusive"
		f.edits = []Edit{{Kind: Allow, Resource: topID(r), Node: p.Node, Value: "exclusive"}}
		if id := x.findExclusiveConstraint(r); id != "" {
			f.edits = append(f.edits, Edit{Kind: RemoveConstraint, ID: id})
		}
	case sched.CauseContainer:
		f.Text = x.nameOf(r) + " has to run with its container " + s.With
	case sched.CauseHistory:
		f = x.explainHistoryScore(f, r, p.Node)
	case sched.CauseNode:
		return
	case sched.CausePromotion:
		f.Text = "the promotion score of " + label(r) + " is " + s.Score.String()
		f.edits = x.promotionEdits(r, p.Node, "0")
	default:
		x.addColocationCause(f, t, p, s, partner, depth)
		return
	}
	if f.Text != "" {
		f.Text = p.Node + ": " + f.Text
		x.add(f)
	}
}

// stickinessEdits returns edits that set the stickiness of the resource or of an ancestor to 0.
func stickinessEdits(r *status.Resource) []Edit {
	var out []Edit
	for _, h := range []*status.Resource{findMetaOwner(r, "resource-stickiness"), r, r.Top(true)} {
		out = append(out, Edit{Kind: SetMeta, Resource: configID(h), Name: "resource-stickiness", Value: "0"})
	}
	return out
}

// scoreVerb returns the word that describes the effect of a score.
func scoreVerb(s status.Score) string {
	switch {
	case s <= -status.Infinity:
		return "banned"
	case s < 0:
		return "discouraged"
	}
	return "preferred"
}

// nameOf returns "the resource" for the subject of the question, and the ID for any other resource.
func (x *search) nameOf(r *status.Resource) string {
	if x.otherResourceID(r) == "" {
		return "the resource"
	}
	return label(r)
}

// addColocationCause records a colocation as the cause of a change to a node score.
func (x *search) addColocationCause(
	f finding,
	t *sched.ResourceTrace,
	p *sched.PlaceTrace,
	s *sched.Contribution,
	partner *sched.ResourceTrace,
	depth int,
) {
	r := t.Resource
	name, with := label(r), x.v.labelOf(s.With)
	unpromoted := x.unpromotedPartner(s, partner, p.Node)
	if unpromoted != nil {
		f.Text = p.Node + ": " + name + " has to run with the promoted instance of " + with + ", which is not promoted on this node"
	} else if s.Kind == sched.CauseDependent {
		f.Text = p.Node + ": " + with + " " + x.colocationVerb(s.ID) + " " + name + " and adds " + s.Score.String() + " to the node's score"
	} else if s.Kind == sched.CauseElsewhere {
		f.Text = p.Node + ": " + name + " has to run with " + with + ", which is not assigned to this node"
	} else {
		f.Text = p.Node + ": the colocation of " + name + " with " + with + " adds " + s.Score.String() + " to the score"
	}
	if k := x.findConstraint(s.ID); k != nil {
		f.ID = k.id
		f.Text += " (constraint " + k.id + ")"
		f.edits = append(f.edits, Edit{Kind: RemoveConstraint, ID: k.id})
	}
	if partner != nil {
		kind := Prefer
		if s.Score < 0 && s.Kind == sched.CauseColocation {
			kind = Ban
		}
		if canRunResources(x.v.node(p.Node)) {
			f.edits = append(f.edits, Edit{Kind: kind, Resource: topID(partner.Resource), Node: p.Node})
		}
	}
	x.add(f)
	if unpromoted != nil && !x.shouldSkip("unpromoted "+unpromoted.Resource.ID, depth+1) {
		known := len(x.found)
		x.explainNotPromoted(unpromoted, p.Node)
		for i := range x.found[known:] {
			x.found[known+i].keepOnlyRepairs()
		}
	}
	if partner == nil {
		return
	}
	list := x.v.placementPrimitives(partner.Resource)
	if len(list) == 0 {
		return
	}
	pt := x.v.trace(list[0])
	switch {
	case s.Kind == sched.CauseElsewhere:
		if outcome := x.v.outcome(pt.Resource, pt.Assigned); outcome.Next == "" {
			x.explainDependency(pt, depth+1)
		}
		x.explainNotOnNode(pt, p.Node, depth+1)
	case s.Kind == sched.CauseDependent && s.Score < 0:
		if q := scoreOnNode(pt, p.Node); q != nil {
			x.explainNegativeScore(pt, q, depth+1)
		}
		x.explainNotOnNode(pt, p.Node, depth+1)
	case s.Kind == sched.CauseDependent:
		if q := scoreOnNode(pt, p.Node); q != nil && !x.shouldSkip("for "+pt.Resource.ID+p.Node, depth+1) {
			for i := range q.Steps {
				if q.Steps[i].Score > 0 {
					x.addScoreCause(pt, q, &q.Steps[i], depth+1)
				}
			}
		}
	}
}

// colocationVerb describes how a colocation binds its dependent to its primary. An unknown ID belongs to a group.
func (x *search) colocationVerb(id string) string {
	k := x.findConstraint(id)
	if k == nil {
		return "must run with"
	}
	switch score, _ := status.ParseScore(document.Get(k.e, "score"), 0); {
	case score >= status.Infinity:
		return "must run with"
	case score < 0:
		return "should not run with"
	}
	return "prefers to run with"
}

// unpromotedPartner returns the instance of a clone that will run unpromoted on a node, if a colocation with the
// clone's promoted role keeps a resource off that node. Otherwise it returns nil.
func (x *search) unpromotedPartner(s *sched.Contribution, clone *sched.ResourceTrace, node string) *sched.ResourceTrace {
	if k := x.findConstraint(s.ID); s.Kind != sched.CauseElsewhere || clone == nil || k == nil || !namesRole(k) {
		return nil
	}
	for _, t := range x.v.primitives(clone.Resource) {
		if t.Assigned == node && x.v.outcome(t.Resource, node).NextRole == status.RoleUnpromoted {
			return t
		}
	}
	return nil
}

// explainHistoryScore explains a node score that results from the resource's operation history, for example from a
// failure. It fills in the text and the suggested edits of the given finding, and returns the finding.
func (x *search) explainHistoryScore(f finding, r *status.Resource, node string) finding {
	f.Text = f.ID
	switch {
	case strings.HasPrefix(f.ID, "removed"):
		f.edits = []Edit{{Kind: SetOption, Name: "stop-removed-resources", Value: "false"}}
	case strings.HasPrefix(f.ID, "active on more"):
		h := findMetaOwner(r, "multiple-active")
		f.edits = []Edit{{Kind: SetMeta, Resource: configID(h), Name: "multiple-active", Value: "stop_start"}}
		for _, n := range r.ActiveOn {
			f.edits = append(f.edits, Edit{Kind: Forget, Resource: status.StripInstance(r.ID), Node: n.Name})
		}
	default:
		x.primFailures(r)
		for _, k := range x.v.primitives(r) {
			f.edits = append(f.edits, x.cleanupEdits(k.Resource, node)...)
			if x.v.areEquivalent(k.Resource, r) || len(f.edits) > maxRuleEdits {
				break
			}
		}
	}
	return f
}

func (x *search) primFailures(r *status.Resource) {
	for _, k := range x.v.primitives(r) {
		x.addFailures(k.Resource, "")
	}
}

func (x *search) healthEdits(node string) []Edit {
	var out []Edit
	n := x.v.node(node)
	if n == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(n.Attrs)) {
		if v := n.Attrs[name]; strings.HasPrefix(name, "#health") && v != "green" && len(out) < maxRuleEdits {
			out = append(out, x.setAttr(node, name, "green"))
		}
	}
	return append(out, Edit{Kind: SetOption, Name: "node-health-strategy", Value: "none"})
}

// addUtilizationCause records the placement-strategy option as a cause. It does nothing if the
// option is "default" or if the resource has no utilization attributes.
func (x *search) addUtilizationCause(r *status.Resource, node string) {
	if x.v.c.Options.Placement == "default" || len(r.Utilization) == 0 {
		return
	}
	x.add(finding{
		Kind:  string(sched.CauseCapacity),
		Node:  node,
		ID:    "placement-strategy",
		With:  x.otherResourceID(r),
		Text:  node + ": placement-strategy is " + x.v.c.Options.Placement + ", which considers each node's free capacity",
		edits: x.capacityEdits(r, node),
	})
}

// capacityEdits returns edits that give a node enough capacity or make the cluster ignore
// utilization.
func (x *search) capacityEdits(r *status.Resource, node string) []Edit {
	var out []Edit
	n := x.v.node(node)
	need := r.Utilization
	if top := r.Top(true); len(need) == 0 || top != r {
		need = map[string]string{}
		maps.Copy(need, r.Utilization)
		for _, t := range x.v.primitives(top) {
			for k, v := range t.Resource.Utilization {
				need[k] = sum(need[k], v)
			}
		}
	}
	if n != nil {
		for _, k := range slices.Sorted(maps.Keys(need)) {
			total := n.Utilization[k]
			for _, o := range x.v.traces {
				if o.Assigned == n.Name && o.Resource.Variant == status.Primitive {
					total = sum(total, o.Resource.Utilization[k])
				}
			}
			out = append(out, Edit{Kind: SetCapacity, Node: node, Name: k, Value: sum(total, need[k])})
		}
	}
	return append(out, Edit{Kind: SetOption, Name: "placement-strategy", Value: "default"})
}

func sum(a, b string) string {
	x, _ := status.ParseAmount(a)
	y, _ := status.ParseAmount(b)
	return strconv.FormatInt(x+y, 10)
}

// findExclusiveConstraint looks for resource-discovery=exclusive in the resource's location
// constraints. It returns the ID of a matching constraint, or "".
func (x *search) findExclusiveConstraint(r *status.Resource) string {
	for i := range x.constraints {
		if k := &x.constraints[i]; k.tag == "rsc_location" && k.mentions(r) &&
			document.Get(k.e, "resource-discovery") == "exclusive" {
			return k.id
		}
	}
	return ""
}
