// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// A Condition describes whether a resource provides its service and, if it does not, whether that is intended.
type Condition string

// The conditions of a resource. A resource that waits for another resource has the condition of that resource.
const (
	// Running means that the resource runs. A clone needs one running instance, a promotable clone needs one promoted
	// instance, and a group needs all of its members.
	Running   Condition = "running"
	Starting  Condition = "starting"  // the cluster is starting, promoting or recovering the resource
	Stopped   Condition = "stopped"   // stopped on purpose, by target-role, stop-all-resources or a ticket that is not granted
	Scheduled Condition = "scheduled" // stopped on purpose, by a date rule
	Down      Condition = "down"      // the resource should run, and the cluster cannot start it
)

// A Diagnosis summarizes why a resource is not running. If the resource is running, only Condition is set.
type Diagnosis struct {
	Condition Condition
	// Waits is the ID of the dependency at the root of the problem. It is empty if the cause lies in the resource itself.
	Waits string
	// Starts is the time at which date rules next allow a Scheduled resource to run. It is zero if there is no such time.
	Starts time.Time
	// Cause describes the root cause in one line, and includes the agent's message if there is one.
	Cause string
	// Command is the shell command to run next. It never removes a constraint from the permanent configuration.
	Command string
}

// A verdict is the condition of one primitive, together with the primitive that is responsible for the condition.
type verdict struct {
	condition  Condition
	part, root *subject
	starts     time.Time
	rules      []string // the IDs of the constraints whose date rules keep root stopped
}

// Diagnose reports whether a resource is running, is stopped on purpose or is down, and why. Unlike [Explainer.Ask],
// it tests no changes. It runs the scheduler only to find the time at which a date rule lets the resource start.
func (e *Explainer) Diagnose(resource string) (Diagnosis, error) {
	r := e.v.resource(resource)
	if r == nil {
		return Diagnosis{}, fmt.Errorf("%w: %s", ErrUnknownResource, resource)
	}
	v := e.judgeAll(e.v.parts(r))
	if e.in.Canceled != nil {
		if err := e.in.Canceled(); err != nil { // After an interrupted search, a scheduled resource may seem to be down.
			return Diagnosis{}, fmt.Errorf("explain: diagnose %s: %w", resource, err)
		}
	}
	if v.condition == Running {
		return Diagnosis{Condition: Running}, nil
	}
	x := &search{Explainer: e, subject: v.part, seen: map[string]bool{}}
	return x.explainRoot(v, r), nil
}

// IsStarting reports whether [Explainer.Diagnose] would find the condition [Starting]. It does not look for the causes,
// so it is cheap enough to be called for every resource of a large cluster.
func (e *Explainer) IsStarting(resource string) bool {
	r := e.v.resource(resource)
	return r != nil && e.judgeAll(e.v.parts(r)).condition == Starting
}

// resource returns the resource with the given ID, or the first instance of that resource. It returns nil if there is
// no such resource.
func (v *view) resource(id string) *status.Resource {
	if t := v.byID[id]; t != nil {
		return t.Resource
	}
	for _, t := range v.traces {
		if t.Resource.XMLID() == id {
			return t.Resource
		}
	}
	return nil
}

// parts returns the primitives that a resource needs to provide its service, each with all of its instances.
func (v *view) parts(r *status.Resource) []*subject {
	var out []*subject
	for _, own := range v.primitives(r) {
		p := own.Resource
		if r.Variant == status.BundleVariant && p.Parent == r && !p.Is(status.ReplicaContainer) {
			continue // the address and the connection of a replica follow its container
		}
		if slices.ContainsFunc(out, func(s *subject) bool { return slices.Contains(s.prims, own) }) {
			continue
		}
		s := &subject{name: configID(p), anonymous: p.Top(true).Variant >= status.Clone}
		if p.Is(status.ReplicaContainer) {
			s.name = topID(p)
		}
		for _, t := range v.primitives(p.Top(true)) {
			if v.areEquivalent(t.Resource, p) {
				s.prims = append(s.prims, t)
			}
		}
		out = append(out, s)
	}
	return out
}

// needsPromotion reports whether the configuration asks for a promoted instance of a primitive.
func needsPromotion(r *status.Resource) bool {
	_, limited := r.TargetRole()
	top := r.Top(false)
	return top.Is(status.Promotable) && top.PromotedMax > 0 && !limited
}

// serves reports whether any instance of a primitive provides its service before the transition, and whether any
// instance can be expected to provide it afterward.
func (v *view) serves(s *subject) (now, next bool) {
	for _, t := range s.prims {
		r := t.Resource
		f, n := v.outcome(r, t.Assigned), r.CurrentNode()
		anyRole := !needsPromotion(r)
		works := n != nil && n.Online && !n.Unclean && !r.Is(status.Failed) && !f.pending &&
			(anyRole || f.NowRole == status.RolePromoted)
		now = now || works
		switch {
		case f.Next == "":
		case f.Verb == "" || f.Blocked || t.Stalled:
			next = next || works || f.pending
		default: // an agent sets the promotion score only after the start
			next = next || anyRole || f.NextRole == status.RolePromoted || f.Verb == "Start" || f.Verb == "Recover"
		}
	}
	return now, next
}

// runsNext reports whether any instance of a primitive is active after the transition, in any role.
func (v *view) runsNext(s *subject) bool {
	return slices.ContainsFunc(v.outcomes(s), func(f Fate) bool { return f.Next != "" })
}

// judgeAll returns the verdict on the first primitive that is down, or else on the first one that is not running.
func (e *Explainer) judgeAll(parts []*subject) verdict {
	worst := verdict{condition: Running}
	for _, s := range parts {
		v := e.judge(s)
		if v.condition == Down {
			return v
		}
		if worst.condition == Running {
			worst = v
		}
	}
	return worst
}

// judge returns the verdict on a primitive. Verdicts are cached, because many resources can share a dependency.
func (e *Explainer) judge(s *subject) verdict {
	key := s.prims[0]
	if v, known := e.verdicts[key]; known {
		return v
	}
	e.verdicts[key] = verdict{condition: Running} // ends a cycle of dependencies
	v := verdict{part: s, root: s}
	now, next := e.v.serves(s)
	switch {
	case now && next:
		v.condition = Running
	case next && !e.awaitsFencing(s):
		v.condition = Starting
	default:
		v = e.judgeInactive(s)
	}
	e.verdicts[key] = v
	return v
}

func (e *Explainer) awaitsFencing(s *subject) bool {
	return slices.ContainsFunc(s.prims, func(t *sched.ResourceTrace) bool { return len(e.pendingFencingCauses(t)) > 0 })
}

// inherited lists the conditions that a resource inherits from its dependencies, in order of precedence. One dependency
// that is stopped on purpose is enough to keep the resource stopped, whatever happens to the others.
var inherited = []Condition{Stopped, Scheduled, Down, Starting}

// judgeInactive returns the verdict on a primitive that will not provide its service.
func (e *Explainer) judgeInactive(s *subject) verdict {
	if v, intended := e.judgeIntent(s); intended {
		return v
	}
	var others []verdict
	for _, d := range e.dependencies(s) {
		others = append(others, e.judge(d))
	}
	for _, c := range inherited {
		if i := slices.IndexFunc(others, func(v verdict) bool { return v.condition == c }); i >= 0 {
			v := others[i]
			v.part = s
			return v
		}
	}
	return verdict{condition: Down, part: s, root: s}
}

// lacksOnlyPromotion reports whether a primitive has healthy instances, none of which will be promoted.
func (v *view) lacksOnlyPromotion(s *subject) bool {
	_, next := v.serves(s)
	return !next && needsPromotion(s.prims[0].Resource) && slices.ContainsFunc(s.prims, func(t *sched.ResourceTrace) bool {
		f := v.outcome(t.Resource, t.Assigned)
		return f.Now != "" && f.Next != "" && !t.Resource.Is(status.Failed) && v.node(f.Now).Online
	})
}

// explainRoot records the root cause of a verdict on the resource r, and returns the diagnosis. It must be the first
// step of a search, so that the root cause leads the answer.
func (x *search) explainRoot(v verdict, r *status.Resource) Diagnosis {
	x.verdict = v
	x.findRootCauses(v)
	slices.SortStableFunc(x.found, func(a, b finding) int { return a.tier(v.condition) - b.tier(v.condition) })
	d := Diagnosis{Condition: v.condition, Starts: v.starts, Command: "crm resource why " + quote.Shell(configID(r))}
	root := v.root.prims[0].Resource
	var leading []finding
	for _, f := range x.found {
		if first := x.found[0].tier(v.condition); f.tier(v.condition) <= first || first == tierFailure && f.tier(v.condition) == tierNode {
			leading = append(leading, f)
		}
	}
	if d.Cause = summarize(leading); d.Cause == "" {
		d.Cause = v.root.name + " " + x.v.outcomes(v.root)[0].phrase()
	}
	if v.condition == Down && x.v.lacksOnlyPromotion(v.root) {
		d.Cause = "no instance of " + topID(root) + " is promoted: " + d.Cause
	}
	for _, e := range x.candidateEdits(leading) {
		if v.condition != Scheduled && (e.Repairs() || e.clearsBan()) && e.Command() != "" {
			d.Command = e.Command()
			break
		}
	}
	if v.root.prims[0] != v.part.prims[0] && !contains(r, root) {
		d.Waits = v.root.name
		if root.Top(true) != r.Top(true) {
			d.Waits = topID(root)
		}
		d.Cause = "waits for " + d.Waits + ": " + d.Cause
		x.add(finding{Kind: KindWaiting, With: d.Waits, Text: v.part.name + " waits for " + d.Waits})
	}
	d.Cause = quote.Line(d.Cause)
	return d
}

// findRootCauses records the causes that lie in the primitive at the root of a verdict.
func (x *search) findRootCauses(v verdict) {
	t := v.root.prims[0]
	if i := slices.IndexFunc(v.root.prims, func(t *sched.ResourceTrace) bool { return len(t.Resource.ActiveOn) > 0 }); i >= 0 {
		t = v.root.prims[i]
	}
	f := x.v.outcome(t.Resource, t.Assigned)
	switch {
	case v.condition == Scheduled:
		x.addScheduleCause(v)
	case v.condition == Stopped:
		x.findGlobalCauses(t)
		x.checkTickets(t.Resource)
	case v.condition == Starting:
		x.addFailures(t.Resource, "")
	case x.v.lacksOnlyPromotion(v.root):
		x.explainNothingPromoted(v.root)
	default:
		for _, c := range x.pendingFencingCauses(t) {
			x.add(c)
		}
		x.explainStopped(t, f, f.Now)
	}
}

// The tiers of causes. A cause in a lower tier is closer to the root.
const (
	tierCluster = iota // keeps the resource stopped on all nodes
	tierFailure        // an operation has failed
	tierNode           // keeps the resource off one node
	tierDerived        // follows from other causes
)

// tier returns the tier of a cause for a resource in the given condition.
func (f *finding) tier(c Condition) int {
	if score, _ := status.ParseScore(f.Score, 0); score > 0 && f.Kind != KindRole { // a preference stops nothing
		return tierDerived
	}
	switch f.Kind {
	case KindAwaited, KindQuorum, KindNoFencing, KindStopAll, KindRemoved, KindSchedule, KindUnmanaged, string(sched.CauseTicket):
		return tierCluster
	case string(sched.CauseTargetRole):
		if c == Stopped {
			return tierCluster
		}
		return tierNode
	case KindFailure, KindBlocked, string(sched.CauseFailCount):
		return tierFailure
	case KindAction, KindReason, KindScore, KindTie, string(sched.CauseElsewhere), string(sched.CauseDependent),
		string(sched.CauseInstances), string(sched.CausePromotion), string(sched.CauseStickiness), string(sched.CauseHistory):
		return tierDerived
	}
	return tierNode
}
