// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A Cell is the state of a resource on one node. Its Word is empty if there is nothing to show.
type Cell struct {
	Mark
	Active bool
}

// A Service is a resource as the console displays it. It is either a top-level resource or a primitive member of a
// top-level resource. All instances of a cloned primitive share one Service.
type Service struct {
	Mark
	ID, Kind, Description         string
	Up                            bool
	Stopped                       bool // the service, or a part of it, is stopped on purpose
	Promotable, Cloned, Unmanaged bool
	Cells                         []Cell   // one for each node in Picture.Nodes
	On, Promoted                  []string // node names
	Members                       []*Service
	Top                           *Service
	Ops                           []Op
	Waits                         string    // what the service waits for; see [Picture.Waiting]
	Starts                        time.Time // when a date rule lets the service start, or zero

	held bool // a date rule, a ticket, an option or a dependency keeps the service stopped on purpose
}

// Parts returns the primitives of the service.
func (s *Service) Parts() []*Service {
	if len(s.Members) > 0 {
		return s.Members
	}
	return []*Service{s}
}

// Subject returns the ID of the resource whose state the console should explain. This is normally the ID of the
// service itself. If the service's first member is running but a later member is down, Subject returns the ID of
// the first member that is down.
func (s *Service) Subject() string {
	if i := slices.IndexFunc(s.Members, func(m *Service) bool { return !m.Up }); i > 0 {
		return s.Members[i].ID
	}
	return s.ID
}

// Where describes the nodes on which the service is active. It returns "" if there are none.
func (s *Service) Where() string {
	rest := slices.DeleteFunc(slices.Clone(s.On), func(n string) bool { return slices.Contains(s.Promoted, n) })
	switch {
	case len(s.Promoted) > 0 && len(rest) > 0:
		return "promoted on " + List(s.Promoted) + ", running on " + List(rest)
	case len(s.Promoted) > 0:
		return "promoted on " + List(s.Promoted)
	case len(rest) > 0 && s.Promotable:
		return "running on " + List(rest) + ", not promoted on any node"
	case len(rest) > 0 && !s.Up:
		return "partly running on " + List(rest)
	case len(rest) > 0:
		return "running on " + List(rest)
	}
	return ""
}

// Last returns the last operation on a node, or the zero value if there was none.
func (s *Service) Last(node string) Op {
	if i := slices.IndexFunc(s.Ops, func(o Op) bool { return o.Node == node }); i >= 0 {
		return s.Ops[i]
	}
	return Op{}
}

func instances(r *status.Resource) []*status.Resource {
	if r.Variant == status.Primitive {
		return []*status.Resource{r}
	}
	var out []*status.Resource
	for _, c := range r.Children {
		out = append(out, instances(c)...)
	}
	return out
}

func (d pictureBuilder) service(r *status.Resource) *Service {
	var members []*Service
	all := instances(r)
	for _, first := range all {
		if id := first.XMLID(); !slices.ContainsFunc(members, func(m *Service) bool { return m.ID == id }) {
			members = append(members, d.primitive(slices.DeleteFunc(slices.Clone(all), func(i *status.Resource) bool {
				return i.XMLID() != id
			})))
		}
	}
	var s *Service
	if r.Variant == status.Primitive {
		s = members[0]
	} else {
		s = d.collection(r, members)
	}
	for _, m := range append(members, s) {
		m.Top, d.p.byID[m.ID] = s, m
		for _, n := range d.banned[r] {
			if i, ok := d.column[n]; ok && m.Cells[i].Word == "" {
				m.Cells[i].Mark = Mark{Tone: Off, Word: "banned"}
			}
		}
		m.deriveState(d.p.Nodes)
		for n, i := range d.column {
			if d.p.Nodes[i].unfenced && m.Up && m.Cells[i].Word == "" && !n.Standby {
				m.Cells[i].Mark = Mark{Tone: Warn, Word: "may be running"}
			}
		}
	}
	if id := document.ID(r.ChildXML); id != "" && d.p.byID[id] == nil {
		d.p.byID[id] = s // Register the clone under the ID of the cloned resource too.
	}
	for _, name := range s.On {
		n := d.p.Node(name)
		n.Runs = append(n.Runs, s.ID)
	}
	return s
}

func (d pictureBuilder) primitive(all []*status.Resource) *Service {
	r := all[0]
	target, limited := r.TargetRole()
	s := &Service{
		ID: r.XMLID(), Kind: r.Agent(), Description: document.Get(r.XML, "description"), Ops: d.ops[r.XMLID()],
		Promotable: r.Top(false).Is(status.Promotable), Cloned: r.Top(true).Variant >= status.Clone,
		Unmanaged: !r.Is(status.Managed), Cells: make([]Cell, len(d.p.Nodes)),
	}
	for n, i := range d.column {
		if count := d.failCount(r, n); count != "" {
			s.Cells[i].Mark = Mark{Tone: Warn, Word: count}
		}
	}
	for _, instance := range all {
		for _, n := range instance.ActiveOn {
			cell := cellOf(instance, n, s.Last(n.Name))
			s.Up = s.Up || cell.Tone == Lead || cell.Tone == Good && (!s.Promotable || target == status.RoleUnpromoted)
			if _, shown := d.column[n]; !shown {
				n = status.CurrentHost(n.Connection.Launcher)
			}
			if i, shown := d.column[n]; shown {
				if cell.Word == "failed" {
					cell.Word = cmp.Or(s.Cells[i].Word, cell.Word)
				}
				s.Cells[i] = cell
			}
		}
	}
	s.Stopped = !s.Up && (limited && target == status.RoleStopped || r.Is(status.Removed))
	for _, op := range s.Ops {
		if op.At.After(s.Since) && s.Up != (op.Task == "stop" || op.Task == "demote" || op.Failed) {
			s.Since = op.At
		}
	}
	return s
}

var progressive = map[string]string{
	"start":        "starting",
	"stop":         "stopping",
	"promote":      "promoting",
	"demote":       "demoting",
	"migrate_to":   "migrating",
	"migrate_from": "migrating",
}

func cellOf(r *status.Resource, n *status.Node, last Op) Cell {
	switch {
	case !n.Online:
		return Cell{Tone: Bad, Word: "unknown"}
	case last.Pending && progressive[last.Task] != "":
		return Cell{Mark{Busy, progressive[last.Task], last.At}, true}
	case r.Is(status.Failed | status.Blocked):
		return Cell{Tone: Bad, Word: "blocked"}
	case r.Is(status.Failed):
		return Cell{Tone: Bad, Word: "failed"}
	case r.Role == status.RolePromoted:
		return Cell{Mark{Tone: Lead, Word: "promoted"}, true}
	}
	return Cell{Mark{Tone: Good, Word: "running"}, true}
}

// tonePrecedence lists the display states from lowest to highest precedence. A grid cell that
// summarizes several group members shows the state with the highest precedence.
var tonePrecedence = []Tone{"", Off, Warn, Good, Lead, Busy, Bad}

func (d pictureBuilder) collection(r *status.Resource, members []*Service) *Service {
	s := &Service{
		ID: r.ID, Kind: r.XML.Tag, Description: document.Get(r.XML, "description"), Members: members,
		Cloned: r.Variant != status.Group, Up: len(members) > 0, Cells: make([]Cell, len(d.p.Nodes)),
	}
	for _, m := range members {
		if s.Up && !m.Up {
			// The service takes its state from the first member that is down, because that member prevents all
			// later members from starting.
			s.Up, s.Stopped, s.Since = false, m.Stopped, m.Since
		}
		if s.Up && m.Since.After(s.Since) {
			s.Since = m.Since
		}
		s.Promotable, s.Unmanaged = s.Promotable || m.Promotable, s.Unmanaged || m.Unmanaged
		for i, c := range m.Cells {
			if slices.Index(tonePrecedence, c.Tone) > slices.Index(tonePrecedence, s.Cells[i].Tone) {
				s.Cells[i] = c
			}
		}
	}
	if s.Promotable {
		s.Kind = "promotable " + s.Kind
	}
	if b := r.Bundle; b != nil { // a bundle is up if at least one of its replicas is up
		s.Up = slices.ContainsFunc(b.Replicas, func(rep *status.BundleReplica) bool {
			id := cmp.Or(rep.Child, rep.Container).XMLID()
			return slices.ContainsFunc(members, func(m *Service) bool { return m.ID == id && m.Up })
		})
		s.Stopped = s.Stopped && !s.Up
		return s
	}
	for i, c := range s.Cells {
		if c.Tone == Good && slices.ContainsFunc(members, func(m *Service) bool { return !m.Cells[i].Active }) {
			s.Cells[i].Mark = Mark{Tone: Warn, Word: "partly running"}
		}
	}
	return s
}

// deriveState derives the state of the whole service from its state on each node.
func (s *Service) deriveState(nodes []*Node) {
	s.On, s.Promoted = nil, nil
	busy, broken := "", false
	for i, c := range s.Cells {
		if c.Active {
			s.On = append(s.On, nodes[i].Name)
		}
		switch c.Tone {
		case Lead:
			s.Promoted = append(s.Promoted, nodes[i].Name)
		case Busy:
			busy = c.Word
		case Bad:
			broken = true
		}
	}
	switch {
	case s.Up && s.Unmanaged:
		s.Tone, s.Word = Warn, "up, unmanaged"
	case s.Up:
		s.Tone, s.Word = Good, "up"
	case busy != "":
		s.Tone, s.Word = Busy, busy
	case broken:
		// Show a failed service as "down" instead of "stopped". Also clear the time of the
		// service's last state change, because that time might belong to an earlier stop and
		// not to the failure.
		s.Mark, s.Stopped = Mark{Tone: Bad, Word: "down"}, false
	case s.Stopped && len(s.On) > 0:
		s.Tone, s.Word = Off, "partly stopped"
	case s.Stopped:
		s.Tone, s.Word = Off, "stopped"
	default:
		s.Tone, s.Word = Bad, "down"
	}
}
