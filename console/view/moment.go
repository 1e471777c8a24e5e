// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// A Moment summarizes one saved scheduler run: the cluster's state and the scheduler's decisions.
// To save memory, it does not keep the CIB.
type Moment struct {
	records.Input
	At       time.Time
	Epoch    uint64
	Quorate  bool
	Decided  []string
	Names    []string // the services and nodes that the decisions affect
	Nodes    map[string]string
	Failures []string
	// The After field maps each service to the nodes on which it will run once the scheduler's
	// decisions have been executed.
	After map[string][]Place

	failed []failureSite
}

type failureSite struct{ resource, node string }

// A Place is a node on which a service is active.
type Place struct {
	Node     string
	Promoted bool
}

// Recall reruns the scheduler on a saved input and summarizes the result.
func Recall(in records.Input, s *Scene) (*Moment, error) {
	r, err := sched.Schedule(sched.Input{CIB: s.Decidable(), Now: s.At})
	if err != nil {
		return nil, err
	}
	m := &Moment{Input: in, At: s.At, Epoch: s.Epoch(), Quorate: s.Quorate, Nodes: map[string]string{}, After: map[string][]Place{}}
	// Copy all strings. They are substrings of the CIB's text, and would otherwise keep
	// the whole text in memory.
	for _, n := range s.Nodes {
		m.Nodes[cloneString(n.Name)] = n.Word
	}
	for _, v := range s.Services {
		for _, n := range v.On {
			m.After[cloneString(v.ID)] = append(m.After[v.ID], Place{cloneString(n), slices.Contains(v.Promoted, n)})
		}
	}
	for _, f := range s.Failures {
		m.failed = append(m.failed, failureSite{cloneString(f.Resource), cloneString(f.Node)})
		m.Failures = append(m.Failures,
			fmt.Sprintf("%d %s of %s failed on %s: %s", f.At.Unix(), f.Task, f.Resource, f.Node, cmp.Or(f.Reason, f.Result)))
	}
	for _, c := range r.Changes {
		if text := Decision(r.Cluster, c); text != "" && !c.Blocked {
			m.add(c, s.Service(c.Resource), text)
		}
	}
	return m, nil
}

func cloneString(s string) string { return strings.Clone(s) }

func (m *Moment) add(c sched.Change, of *Service, text string) {
	if c.Reason != "" && c.Reason != "node availability" {
		// The reason "node availability" is omitted, because the scheduler gives it for nearly every stop.
		text += " (" + c.Reason + ")"
	}
	m.Decided = append(m.Decided, cmp.Or(c.Node, status.StripInstance(c.Resource))+" "+text)
	m.Names = append(m.Names, cloneString(c.Node), cloneString(c.From), cloneString(c.To))
	if of == nil {
		return
	}
	id, to := cloneString(of.Top.ID), cmp.Or(c.To, c.From)
	m.Names = append(m.Names, id)
	m.After[id] = slices.DeleteFunc(m.After[id], func(p Place) bool { return p.Node == c.From || p.Node == to })
	if c.Verb != "Stop" {
		m.After[id] = append(m.After[id], Place{cloneString(to), c.Next == status.RolePromoted})
	}
}

// Outcome returns a status indicator that shows whether the decisions of this scheduler run were executed. It
// compares the decisions with a later state of the cluster.
func (m *Moment) Outcome(later *Picture) Mark {
	var missed []string
	end := m.At
	for _, s := range later.Services {
		if !slices.Contains(m.Names, s.ID) {
			continue
		}
		if want := m.After[s.ID]; s.Tone == Busy || len(want) != len(s.On) || slices.ContainsFunc(want, func(p Place) bool {
			return !slices.Contains(s.On, p.Node) || p.Promoted != slices.Contains(s.Promoted, p.Node)
		}) {
			missed = append(missed, s.ID)
		}
		for _, part := range s.Parts() {
			for _, op := range part.Ops {
				if op.At.Add(op.Took).After(end) {
					end = op.At.Add(op.Took)
				}
			}
		}
	}
	for _, n := range later.Nodes {
		if n.Unclean && m.Nodes[n.Name] == n.Word {
			missed = append(missed, n.Name)
		}
	}
	if len(missed) > 0 {
		return Mark{Tone: Warn, Word: "in the next saved state, " + List(missed) + plural.Choose(len(missed),
			" was", " were") + " not placed as planned"}
	}
	return Mark{Tone: Good, Word: fmt.Sprintf("all actions finished in about %.0f s", max(1, end.Sub(m.At).Seconds()))}
}

// LastCleanup returns the last time at which a failure of a resource was cleared on a node on which the resource has
// since failed again. It returns the zero time if the moments, which are sorted oldest first, show no such cleanup.
func (p *Picture) LastCleanup(moments []*Moment, resource string) time.Time {
	for i := len(moments) - 1; i > 0; i-- {
		for _, f := range p.Failures {
			site := failureSite{resource, f.Node}
			if f.Resource == resource && slices.Contains(moments[i-1].failed, site) && !slices.Contains(moments[i].failed, site) {
				return moments[i].Saved
			}
		}
	}
	return time.Time{}
}

// A Chapter is one entry on the History page: a scheduler run together with its causes and
// results.
type Chapter struct {
	*Moment
	Tone     Tone
	Happened []string
	Changed  []records.Change
	Fenced   []crmd.FenceEvent // the fencing that this scheduler run requested
	Undoable bool
}

// Story builds the entries of the History page. Its input is one summary per scheduler run, sorted oldest first. The
// entries are returned newest first.
//
// A scheduler run is omitted if it has nothing new to report, unless the user has selected that run. If a
// configuration change caused no action, the change gets an entry of its own. If the argument toNow is true, the
// result also includes the configuration changes that were made after the last scheduler run.
func (s *Scene) Story(moments []*Moment, chosen string, toNow bool) []Chapter {
	var story []Chapter
	changes := s.Recent(len(s.Changes))
	undoable := s.Refusal("resources") == "" && !s.Access.Hides
	alone := func(ch records.Change) {
		story = append(story, Chapter{Moment: &Moment{At: ch.At}, Tone: Off, Changed: []records.Change{ch}, Undoable: undoable})
	}
	for i, m := range moments {
		before := moments[max(0, i-1)]
		c := Chapter{Moment: m, Tone: Good, Undoable: undoable}
		// Each scheduler run is compared with the previous run. The first run in the list has no predecessor, so derive
		// a stand-in from the first run's own state. Do not assume that the cluster had just started at that time.
		// Earlier runs may exist even though their inputs are unavailable, for example because the node that stored
		// them has died.
		if i == 0 {
			before = &Moment{Epoch: m.Epoch, Quorate: m.Quorate, Failures: m.Failures, Nodes: maps.Clone(m.Nodes)}
			maps.DeleteFunc(before.Nodes, func(_, state string) bool { return state == "lost" && m.Quorate })
		}
		c.compare(before)
		for _, ch := range slices.Backward(changes) {
			switch {
			case ch.Epoch <= before.Epoch || ch.Epoch > m.Epoch:
			case ch.Epoch < m.Epoch || m.At.Sub(ch.At) > time.Second && (c.Tone == Bad || m.At.Sub(ch.At) > time.Minute):
				alone(ch)
			default:
				c.Changed = append(c.Changed, ch)
			}
		}
		if len(c.Happened)+len(c.Changed) > 0 || m.String() == chosen ||
			len(m.Decided) > 0 && !slices.Equal(m.Decided, before.Decided) {
			story = append(story, c)
		}
	}
	for _, ch := range slices.Backward(changes) {
		if toNow && (len(moments) == 0 || ch.Epoch > moments[len(moments)-1].Epoch) {
			alone(ch)
		}
	}
	slices.Reverse(story)
	for _, e := range slices.Backward(s.Fences) {
		if i := slices.IndexFunc(story, func(c Chapter) bool { return c.asksFor(e) }); i >= 0 {
			story[i].Fenced = append(story[i].Fenced, e)
		}
	}
	return story
}

// fenceWindow is the longest time between the scheduler's decision to fence a node and the
// end of that fencing.
const fenceWindow = 30 * time.Minute

func (c *Chapter) asksFor(e crmd.FenceEvent) bool {
	return !c.At.After(e.Completed) && e.Completed.Sub(c.At) < fenceWindow &&
		slices.ContainsFunc(c.Decided, func(d string) bool { return strings.HasPrefix(d, e.Target+" is fenced") })
}

func (c *Chapter) compare(before *Moment) {
	tell := func(bad bool, text string) {
		c.Happened = append(c.Happened, text)
		if bad {
			c.Tone = Bad
		}
	}
	if c.Quorate && !before.Quorate {
		tell(false, "quorum was regained")
	} else if before.Quorate && !c.Quorate {
		tell(true, "quorum was lost, as seen by "+c.Node)
	}
	for _, name := range slices.SortedFunc(maps.Keys(c.Nodes), status.CompareNames) {
		switch is := c.Nodes[name]; is {
		case before.Nodes[name]:
		case "standby", "maintenance":
			tell(false, name+" is in "+is)
		default:
			tell(is == "lost" || is == "to be fenced", name+" is "+is)
		}
	}
	for _, f := range c.Failures {
		if _, text, _ := strings.Cut(f, " "); !slices.Contains(before.Failures, f) {
			tell(true, text)
		}
	}
}

// About reports whether the chapter concerns a service or a node.
func (c *Chapter) About(name string) bool {
	lines := slices.Concat(c.Happened, c.Decided)
	for _, ch := range c.Changed {
		lines = append(lines, ch.Words...)
	}
	return slices.Contains(c.Names, name) || slices.Contains(strings.FieldsFunc(strings.Join(lines, " "), func(r rune) bool {
		return r == ' ' || r == ':'
	}), name)
}

// A Span is a bar on a timeline. It shows a period during which a service ran on a node. X and
// Width are percentages of the timeline's width.
type Span struct {
	X, Width float64
	Promoted bool
}

// The Strip function returns the timeline bars that show when a service ran on the given node. The arguments
// "from" and "to" are the start and the end of the timeline.
func Strip(moments []*Moment, service, node string, from, to time.Time) []Span {
	percent := func(t time.Time) float64 {
		return math.Round(1000*min(1, max(0, t.Sub(from).Seconds()/max(1, to.Sub(from).Seconds())))) / 10
	}
	var spans []Span
	for i, m := range moments {
		end := to
		if i+1 < len(moments) {
			end = moments[i+1].At
		}
		for _, p := range m.After[service] {
			if p.Node == node && percent(end) > percent(m.At) {
				spans = append(spans, Span{percent(m.At), percent(end) - percent(m.At), p.Promoted})
			}
		}
	}
	return spans
}
