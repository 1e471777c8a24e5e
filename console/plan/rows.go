// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/survival"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

const maxRegressions = 4

// A Row lists everything that happens to one service or node.
type Row struct {
	Name   string
	Moves  []Move
	Outage string
}

// A Move is one action that the scheduler plans, such as starting a resource or fencing a node.
type Move struct {
	sched.Change
	Step int
	Text string
}

// Lines describes the row's actions. An action that applies to all members of a service is
// listed once.
func (r Row) Lines() []string {
	var lines []string
	for i, m := range r.Moves {
		if !slices.ContainsFunc(r.Moves[:i], func(o Move) bool { return o.Step == m.Step && o.Text == m.Text }) {
			lines = append(lines, m.Text)
		}
	}
	return lines
}

// settle simulates the cluster's reaction to the latest step, and adds its actions to the rows.
//
// The actions that are pending anyway are not consequences of a configuration change. They are listed for the other
// steps, because a step such as confirming that a node is off has the purpose of letting them proceed.
func (b *builder) settle(listPending bool) error {
	return b.simulation.Settle(func(c *status.Cluster, actions []preview.Action) {
		var changes []sched.Change
		for _, a := range actions {
			if (listPending || !a.Pending) && view.Decision(c, a.Change) != "" {
				changes = append(changes, a.Change)
			}
		}
		b.recordChanges(c, changes)
	})
}

func (b *builder) recordChanges(c *status.Cluster, changes []sched.Change) {
	topOf := func(ch sched.Change) *status.Resource {
		if r := c.FindResource(ch.Resource, status.MatchHistory); ch.Resource != "" && r != nil {
			return r.Top(true)
		}
		return nil
	}
	type act struct {
		top  *status.Resource
		text string
	}
	alike := map[act]int{}
	for _, ch := range changes {
		alike[act{topOf(ch), view.Decision(c, ch)}]++
	}
	late := map[string]int{"Promote": 1} // list promotions last, so that they follow the demotions
	slices.SortStableFunc(changes, func(x, y sched.Change) int { return late[x.Verb] - late[y.Verb] })
	for _, ch := range changes {
		name, text := cmp.Or(ch.Node, ch.Resource), view.Decision(c, ch)
		if top := topOf(ch); top != nil {
			name = top.ID
			if members := len(slices.Collect(document.All(top.XML, "primitive"))); alike[act{top, text}] < members {
				text = status.StripInstance(ch.Resource) + " " + text
			}
		}
		b.add(name, Move{ch, len(b.Steps) - 1, text})
	}
}

func (b *builder) add(name string, m Move) {
	i := slices.IndexFunc(b.Rows, func(r Row) bool { return r.Name == name })
	if i < 0 {
		i, b.Rows = len(b.Rows), append(b.Rows, Row{Name: name})
	}
	b.Rows[i].Moves = append(b.Rows[i].Moves, m)
}

// sortRows sorts the rows of the plan: nodes first, then services, and fence devices last.
func (b *builder) sortRows() {
	rank := func(r Row) int {
		switch {
		case r.Moves[0].Node != "":
			return 0
		case slices.Contains(b.Scene.Devices, b.Scene.Service(r.Name)):
			return 2
		}
		return 1
	}
	slices.SortFunc(b.Rows, func(x, y Row) int { return cmp.Or(rank(x)-rank(y), status.CompareNames(x.Name, y.Name)) })
}

// describeOutcome describes how the cluster's final state differs from the current one.
func (b *builder) describeOutcome() {
	var down, unmanaged, unelected []string
	for _, is := range b.After.Services {
		was := b.Scene.Service(is.ID)
		i := slices.IndexFunc(b.Rows, func(r Row) bool { return r.Name == is.ID })
		switch {
		case is.Up || is.Stopped:
		case is.Promotable && len(is.On) > 0 && b.After.Quorate && i >= 0 &&
			slices.ContainsFunc(b.Rows[i].Moves, func(m Move) bool { return m.Verb == "Start" }):
			unelected = append(unelected, is.ID)
		case was == nil || was.Up || was.Stopped:
			down = append(down, is.ID)
		}
		switch {
		case was == nil:
		case is.Unmanaged && !was.Unmanaged:
			unmanaged = append(unmanaged, is.ID)
		case i < 0 && was.Where() == is.Where():
			b.Untouched = append(b.Untouched, is.ID)
		case i >= 0 && was.Up && is.Up:
			b.Rows[i].Outage = b.estimateDowntime(was, b.Rows[i].Moves)
		}
	}
	say := func(holds bool, text string) {
		if holds {
			b.Afterwards = append(b.Afterwards, text)
		}
	}
	say(b.Scene.Quorate && !b.After.Quorate, "The cluster will not have quorum.")
	say(len(down) > 0, "Down: "+view.List(down)+".")
	say(len(unelected) > 0, "The resource agent decides where "+view.List(unelected)+" is promoted once the resource has started.")
	say(len(unmanaged) > 0, "The cluster will not recover "+view.List(unmanaged)+" from failures.")
	say(b.Scene.Options.FencingEnabled && !b.After.Options.FencingEnabled,
		"Fencing will be disabled, so a node failure can corrupt data.")
	say(b.After.Options.NoQuorum == status.NoQuorumIgnore && b.Scene.Options.NoQuorum != status.NoQuorumIgnore,
		"After a network partition, both sides may run the same service.")
	say(acl.Enabled(b.conf) && !acl.Enabled(b.first), "Users without a role, other than hacluster, will lose all access.")
	if b.After.Quorate && len(b.Steps) > 0 && b.Off == "" {
		b.reportRegressions()
	}
}

// reportRegressions adds warnings to the plan if the plan reduces fault tolerance. A warning is added when a
// service can currently survive a certain failure, but could not survive that failure after the plan has been
// applied.
func (b *builder) reportRegressions() {
	list, err := survival.Regressions(survival.Input{CIB: b.start, Now: b.Now, Canceled: b.Hurried}, b.simulated)
	if err != nil && !errors.Is(err, survival.ErrNoNodes) {
		b.Afterwards = append(b.Afterwards, "There was not enough time to check which failures the services would "+
			"survive after this change. Run quorate survives for a full check.")
	}
	for i, r := range list {
		if i == maxRegressions {
			b.Afterwards = append(b.Afterwards,
				fmt.Sprintf("%d more failures would also cause an outage. Run quorate survives to list them.", len(list)-i))
			break
		}
		tops := slices.DeleteFunc(slices.Clone(b.After.Services), func(s *view.Service) bool {
			return !slices.ContainsFunc(s.Parts(), func(p *view.Service) bool { return slices.Contains(r.Resources, p.ID) })
		})
		b.Afterwards = append(b.Afterwards,
			fmt.Sprintf("%s would no longer survive the failure of %s: %s.", view.List(view.IDs(tops)), r.Failure.Name, r.Detail))
	}
}

// estimateDowntime estimates how long the planned actions will interrupt a service. The estimate is
// based on how long the service's operations took the last time they ran.
func (b *builder) estimateDowntime(s *view.Service, moves []Move) string {
	var total time.Duration
	interrupted, known := false, true
	left := slices.Clone(s.On)
	for _, m := range moves {
		part := b.Scene.Service(m.Resource)
		if part == nil || m.Blocked || m.Verb == "Reload" || m.Verb == "Migrate" ||
			m.From == "" || s.Promotable && m.Role != status.RolePromoted {
			continue
		}
		left = slices.DeleteFunc(left, func(n string) bool { return n == m.From })
		longest := map[string]time.Duration{}
		for _, op := range part.Ops {
			if !op.Failed && !op.Pending {
				longest[op.Task] = max(longest[op.Task], op.Took)
			}
		}
		for _, d := range longest {
			total += d
		}
		interrupted, known = true, known && len(longest) > 0
	}
	switch {
	case !interrupted || moves[len(moves)-1].Verb == "Stop" && !s.Cloned || !s.Promotable && len(left) > 0:
		return ""
	case !known:
		return "downtime unknown"
	}
	text := fmt.Sprintf("about %.0f s of downtime for %s", max(1, total.Seconds()), s.ID)
	if slices.ContainsFunc(primaryNodes(s), func(name string) bool { n := b.After.Node(name); return n != nil && !n.Online }) {
		text += ", plus the time to detect the failure and fence the node"
	}
	return text
}
