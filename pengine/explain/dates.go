// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// Limits on the search for the time at which date rules let a resource start.
const (
	maxDateSteps  = 20000 // times that are tried to find one change: two years of hours, or two weeks of minutes
	maxDateTrials = 8     // scheduler runs
)

// judgeIntent reports whether the configuration itself asks for a primitive to be stopped, and returns the verdict if
// it does. A primitive that has failed to stop does not count as stopped.
func (e *Explainer) judgeIntent(s *subject) (verdict, bool) {
	v := verdict{condition: Scheduled, part: s, root: s}
	r := s.prims[0].Resource
	for _, t := range s.prims {
		if t.Resource.Is(status.Failed|status.Blocked) && len(t.Resource.ActiveOn) > 0 {
			return v, false
		}
	}
	if role, limited := r.TargetRole(); limited && role == status.RoleStopped || e.v.c.Options.StopAll || r.Is(status.Removed) {
		if v.starts = e.nextStart(s, e.settingRules(r)); v.starts.IsZero() {
			v.condition = Stopped
		}
		return v, true
	}
	if len(e.missingTickets(r)) > 0 { // the resource is meant to run at the site that holds the ticket
		v.condition = Stopped
		return v, true
	}
	dated, banned := e.datedLocations(s)
	var rules []*etree.Element
	for _, k := range dated {
		v.rules = append(v.rules, k.id)
		rules = slices.AppendSeq(rules, document.Children(k.e, "rule"))
	}
	v.starts = e.nextStart(s, rules)
	return v, banned || !v.starts.IsZero()
}

func hasDate(e *etree.Element) bool { return e.FindElement(".//date_expression") != nil }

// settingRules returns the date rules that can change a resource's target-role or the option stop-all-resources.
func (e *Explainer) settingRules(r *status.Resource) []*etree.Element {
	config := document.Child(e.v.c.Root, "configuration")
	owners := []*etree.Element{document.Child(config, "crm_config"), document.Child(config, "rsc_defaults")}
	for ; r != nil; r = r.Parent {
		owners = append(owners, r.XML)
	}
	var out []*etree.Element
	for _, owner := range owners {
		for set := range document.Children(owner, "") {
			x := document.Child(set, "rule")
			if x != nil && hasDate(x) && (document.ChildWith(set, "nvpair", "name", "target-role") != nil ||
				document.ChildWith(set, "nvpair", "name", "stop-all-resources") != nil) {
				out = append(out, x)
			}
		}
	}
	return out
}

// datedLocations returns the location constraints with date rules that may be keeping a primitive stopped. The second
// result reports whether one of them bans the primitive now, instead of failing to allow it in an opt-in cluster.
//
// The list is empty if the constraints allow the primitive on any node. A resource that is banned from one node until
// tonight and has failed on the other node is down.
func (e *Explainer) datedLocations(s *subject) (dated []*constraint, banned bool) {
	add := func(k *constraint) bool {
		ok := k != nil && k.tag == "rsc_location" && hasDate(k.e)
		if ok && !slices.Contains(dated, k) {
			dated = append(dated, k)
		}
		return ok
	}
	traces := e.v.withAncestors(&subject{prims: s.prims[:1]})
	for _, n := range e.v.c.Nodes {
		excluded := scoreOnNode(traces[0], n.Name) == nil
		if excluded && !n.IsGuest() {
			for i := range e.constraints {
				if k := &e.constraints[i]; k.mentions(traces[0].Resource) {
					add(k)
				}
			}
		}
		for _, t := range traces {
			p := scoreOnNode(t, n.Name)
			if p == nil || p.Score >= 0 {
				continue
			}
			for _, step := range p.Steps {
				if step.Kind == sched.CauseLocation && step.Score < 0 {
					excluded = true
					banned = add(e.findConstraint(step.ID)) || banned
				}
				excluded = excluded || step.Kind == sched.CauseRemote || step.Kind == sched.CauseDiscovery
			}
		}
		if !excluded {
			return nil, false
		}
	}
	return dated, banned
}

// nextStart returns the first time at which the rules change so that the scheduler starts the primitive. It returns
// the zero time if it finds no such time.
func (e *Explainer) nextStart(s *subject, rules []*etree.Element) time.Time {
	at := e.in.Now
	for range maxDateTrials {
		if at = e.nextChange(rules, at); at.IsZero() {
			break
		}
		active, err := e.activeAt(at)
		if err != nil {
			break
		}
		if active[s.prims[0].Resource.ID] {
			return at
		}
	}
	return time.Time{}
}

// activeAt returns the IDs of the primitives that would have an active instance if the scheduler ran at the given time.
func (e *Explainer) activeAt(at time.Time) (map[string]bool, error) {
	if active, known := e.active[at.UTC()]; known {
		return active, nil
	}
	in := e.in
	in.Now = at
	r, err := sched.Schedule(in)
	if err != nil {
		return nil, err
	}
	later, active := newView(r), map[string]bool{}
	for id, t := range later.byID {
		if t.Resource.Variant == status.Primitive && later.runsNext(later.parts(t.Resource)[0]) {
			active[id] = true
		}
	}
	e.active[at.UTC()] = active
	return active, nil
}

// A ruleSearch identifies a search for the next change in the results of some rules.
type ruleSearch struct {
	rules string // the rules without their IDs
	from  time.Time
}

// nextChange returns the first time after the given one at which a rule has a different result on some node. It returns
// the zero time if it finds no such time.
func (e *Explainer) nextChange(rules []*etree.Element, from time.Time) time.Time {
	key := ruleSearch{withoutIDs(rules), from.UTC()}
	change, known := e.ruleChanges[key]
	if known {
		return change
	}
	before, at := e.evaluate(rules, from)
	for steps := 0; !at.IsZero() && steps < maxDateSteps; steps++ {
		results, next := e.evaluate(rules, at)
		if !slices.Equal(results, before) {
			change = at
			break
		}
		at = next
	}
	e.ruleChanges[key] = change
	return change
}

// withoutIDs returns the XML text of rules, without the IDs of their elements.
func withoutIDs(rules []*etree.Element) string {
	var text []byte
	for _, x := range rules {
		x = document.Clone(x)
		for part := range document.All(x, "") {
			document.Unset(part, "id")
		}
		text = append(text, document.Compact(x)...)
	}
	return string(text)
}

// evaluate returns the result of each rule on each node at a given time. It also returns the next time at which a
// result may change, or the zero time if none can.
func (e *Explainer) evaluate(rules []*etree.Element, at time.Time) (results []bool, next time.Time) {
	in := &rule.Input{Now: at, Change: func(t time.Time) {
		if t.After(at) && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}}
	for _, x := range rules {
		for _, n := range e.v.c.Nodes {
			in.Node = n.Attrs
			results = append(results, rule.Holds(x, in))
		}
		for spec := range document.All(x, "date_spec") { // package rule reports no changes for a date_spec
			second, minute := time.Duration(at.Second())*time.Second, time.Duration(at.Minute())*time.Minute
			step := time.Hour - minute - second
			if document.Get(spec, "seconds") != "" {
				step = time.Second
			} else if document.Get(spec, "minutes") != "" {
				step = time.Minute - second
			}
			in.Change(at.Truncate(time.Second).Add(step))
		}
	}
	return results, next
}

// addScheduleCause records that a date rule keeps the root of a verdict stopped.
func (x *search) addScheduleCause(v verdict) {
	f := finding{
		Kind: KindSchedule, With: x.otherResourceID(v.root.prims[0].Resource),
		Text: "a date rule keeps " + v.root.name + " stopped",
	}
	if !v.starts.IsZero() {
		f.Text += " until " + formatTime(v.starts)
	}
	if len(v.rules) > 0 {
		f.ID = v.rules[0]
		f.Text += " (constraint " + joinNames(v.rules) + ")"
	}
	x.add(f)
}

func formatTime(t time.Time) string { return t.Format("2006-01-02 15:04 MST") }
