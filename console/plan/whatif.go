// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

const maxEvents = 32

// An Event is something that the user can try in a what-if simulation, such as a node failure.
// Value identifies the event as KIND:NAME, and Text is its label.
type Event struct{ Value, Text string }

// Events lists the events that a what-if simulation offers.
func Events(p *view.Picture) []Event {
	var list []Event
	add := func(holds bool, kind, name, text string) {
		if holds {
			list = append(list, Event{kind + ":" + name, name + " " + text})
		}
	}
	for _, n := range p.Nodes {
		add(n.Online, "dies", n.Name, "fails")
		add(!n.Online, "joins", n.Name, "comes back online")
		add(!n.Standby, "standby", n.Name, "is put in standby")
		add(n.Standby, "online", n.Name, "leaves standby")
	}
	for _, s := range p.Services {
		for _, part := range s.Parts() {
			add(len(part.On) > 0, "fails", part.ID, "fails")
		}
		add(!s.Stopped, "stop", s.ID, "is stopped")
		add(s.Stopped, "start", s.ID, "is started")
	}
	for _, t := range p.Tickets {
		add(t.Granted, "revoke", t.ID, "(ticket) is revoked")
		add(!t.Granted, "grant", t.ID, "(ticket) is granted")
	}
	return list
}

// simulateEvents runs a what-if simulation. It first applies the user's configuration edit. It then
// applies the administrator actions, such as standby, one at a time. Finally it injects all
// failures together.
func (b *builder) simulateEvents() error {
	asked, known := b.q["e"], Events(b.Scene.Picture)
	if len(asked) > maxEvents {
		return fmt.Errorf("at most %d events can be simulated at once", maxEvents)
	}
	err := b.addEditStep(Write, func(c *config.Config) error {
		list, err := c.ReadText(strings.NewReader(strings.ReplaceAll(b.q.Get("edit"), "\r", "")))
		if err != nil || len(list) == 0 {
			return err
		}
		b.requireWritable("resources")
		b.Timer = defaultRollbackTimeout
		return c.Update(list)
	})
	var accidents []string
	for i, e := range asked {
		switch kind, name, _ := strings.Cut(e, ":"); {
		case err != nil || slices.Contains(asked[:i], e):
		case !slices.ContainsFunc(known, func(k Event) bool { return k.Value == e }):
			err = fmt.Errorf("event %q is not possible in the current state; remove it", e)
		case verbs()[kind] == nil:
			accidents = append(accidents, e)
		default:
			b.q = url.Values{"id": {name}, "node": {name}}
			err = verbs()[kind](b)
		}
	}
	if len(b.Steps) != 1 || b.Title == "" {
		b.Title, b.Back, b.Final = "Make these changes", "", b.Back != ""
	}
	for _, e := range accidents {
		b.Off = "This plan cannot be applied, because it includes a simulated failure."
		err = cmp.Or(err, b.injectEvent(e))
	}
	if err != nil || len(accidents) == 0 {
		return err
	}
	return b.settle(true)
}

func (b *builder) injectEvent(event string) error {
	kind, name, _ := strings.Cut(event, ":")
	switch kind {
	case "dies":
		b.loseVotes(name)
		return b.inject(simulate.Injections{Fail: []string{name}})
	case "joins":
		if m := b.member(name); m.ID != 0 && !m.Member {
			b.setVotes(b.votes + max(1, m.Votes))
		}
		explain.Edit{Kind: explain.BringUp, Node: name}.Apply(b.simulated)
		return nil
	}
	p, err := view.Draw(b.simulated, b.Now)
	if err != nil || p.Service(name) == nil || len(p.Service(name).On) == 0 {
		return err
	}
	s := p.Service(name)
	c, err := status.Unpack(b.simulated, status.Settings{Now: b.Now})
	if err != nil {
		return err
	}
	if r := c.FindResource(name, status.MatchBasename); r != nil {
		for _, op := range r.Operations() {
			promoted := status.ParseRole(document.Get(op, "role")) == status.RolePromoted
			if ms := status.IntervalMS(op); ms > 0 && status.Enabled(op) && promoted == (len(s.Promoted) > 0) {
				return b.inject(simulate.Injections{Ops: []string{fmt.Sprintf("%s_monitor_%d@%s=%d",
					name, ms, slices.Concat(s.Promoted, s.On)[0], status.ExitNotRunning)}})
			}
		}
	}
	b.warn(name + " has no monitor operation for its role, so the cluster would not detect the failure.")
	return nil
}

func (b *builder) inject(what simulate.Injections) error {
	_, err := simulate.Simulate(b.simulated, simulate.Options{Now: b.Now, Quiet: true, Inject: what})
	return err
}
