// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// An Index is what was last seen in the document, as far as changes of it matter.
type Index struct {
	nodes  map[string]*nodeIndex // by node uuid
	config string                // digest of the configuration, of snapshots
	// noResults: records of operations are not looked at.
	noResults bool
}

// IgnoreResults leaves records of operations out of the differences from now on. Only the
// DC needs them, and they are most of what changes.
func (x *Index) IgnoreResults() { x.noResults = true }

// FollowResults ends that, from the document that was seen last.
func (x *Index) FollowResults(root *etree.Element) {
	x.noResults = false
	x.Update(root, Scope{all: true})
}

type nodeIndex struct {
	ops   map[string]map[string]string // by resource and record: the run that it tells of
	attrs map[string]string            // transient attributes
}

// An OpID names a record: its resource, and its own id.
type OpID struct{ Resource, Record string }

// A Difference is what changed in the status of one node.
type Difference struct {
	UUID      string
	Ops       []*etree.Element // new or changed records
	Resources []string         // those of the records
	GoneOps   []OpID
	Attrs     []string // names of attributes that are new or changed
	GoneAttrs []string
}

// A Scope is the part of the document that a change touches.
type Scope struct {
	Config, Tickets bool
	// Routine: no more than results of operations, notes of agents and the version differ.
	Routine bool
	// foreign: the configuration differs in nothing that the cluster reads.
	foreign bool
	all     bool // every node_state
	parts   []part
}

// A part is a node_state, or less of it.
type part struct {
	uuid     string
	resource string // only the history of this one
	attrs    bool   // only the transient attributes
}

// partOf reads from a change below a node_state what it touches. A result is to cost the
// same however many resources its node knows.
func partOf(uuid string, change *etree.Element) part {
	p := part{uuid: uuid}
	path := document.Get(change, "path")
	_, below, _ := strings.Cut(path, "']")
	_, resource, inHistory := strings.Cut(below, "/lrm_resources/lrm_resource[")
	switch {
	case strings.Contains(path, "&"): // an id with escapes
	case strings.HasPrefix(below, "/transient_attributes"):
		p.attrs = true
	case inHistory:
		p.resource, _ = quoted(resource)
	case strings.HasSuffix(below, "/lrm_resources"):
		p.resource = document.ID(document.Child(change, "lrm_resource"))
	}
	return p
}

// ScopeOf reads from a patchset what it touches.
func ScopeOf(patch *etree.Element) Scope {
	s := Scope{Routine: true}
	for ch := range document.Children(patch, "change") {
		path := document.Get(ch, "path")
		if strings.HasPrefix(path, "/cib/configuration/crm_config/") && isForeign(ch) {
			s.foreign = true
			continue
		}
		s.Routine = s.Routine && (strings.Contains(path, "/lrm_resources") || isStamp(ch))
		switch {
		case strings.HasPrefix(path, "/cib/configuration"):
			s.Config = true
		case strings.HasPrefix(path, "/cib/status/tickets"):
			s.Tickets = true
		case path == "/cib/status" && document.Get(ch, "operation") == "create":
			if ns := document.Child(ch, "node_state"); ns != nil {
				s.parts = append(s.parts, part{uuid: document.ID(ns)})
			} else {
				s.Tickets = true
			}
		case strings.HasPrefix(path, "/cib/status/node_state["):
			switch uuid, ok := quoted(path); {
			case !ok:
				s.all = true
			case document.At(ch, "change-result", "node_state") == nil: // its own attributes are not indexed
				s.parts = append(s.parts, partOf(uuid, ch))
			}
		case path == "/cib" && document.Get(ch, "operation") == "modify":
			// Versions, quorum and the like.
		default:
			s.all, s.Config = true, s.Config || !strings.HasPrefix(path, "/cib/status")
		}
	}
	return s
}

// isStamp reports whether a change only says when and by whom its element was written.
func isStamp(change *etree.Element) bool {
	for a := range document.Children(document.Child(change, "change-list"), "change-attr") {
		switch document.Get(a, "name") {
		case "epoch", "num_updates", "cib-last-written", "update-origin", "update-client", "update-user", "crm-debug-origin":
		default:
			return false
		}
	}
	return document.Get(change, "operation") == "modify"
}

// isForeign reports whether a change of the cluster's properties is another value of one
// that is no option. Agents of databases keep their own notes there, and write them often.
func isForeign(change *etree.Element) bool {
	nv := document.At(change, "change-result", "nvpair")
	if nv == nil || document.Get(change, "operation") != "modify" {
		return false
	}
	for a := range document.Children(document.Child(change, "change-list"), "change-attr") {
		if document.Get(a, "name") != "value" {
			return false
		}
	}
	_, known := options.Lookup(options.OfCluster, document.Get(nv, "name"))
	return !known
}

// quoted takes the id out of the first […@id='…'] of a path.
func quoted(path string) (string, bool) {
	_, rest, ok := strings.Cut(path, "@id='")
	if !ok {
		return "", false
	}
	id, _, ok := strings.Cut(rest, "'")
	return id, ok
}

// Replace takes in a document that replaced the one before. It reports whether
// the configuration is another one, and what differs in the status.
func (x *Index) Replace(root *etree.Element) (configured bool, list []Difference) {
	digest := ""
	if conf := document.Child(root, "configuration"); conf != nil {
		digest = document.Digest(conf)
	}
	configured = digest != x.config
	x.config = digest
	return configured, x.Update(root, Scope{all: true})
}

// Update brings the index up to date within the scope and returns what differs.
func (x *Index) Update(root *etree.Element, s Scope) []Difference {
	if x.nodes == nil {
		x.nodes = map[string]*nodeIndex{}
	}
	if s.Config || s.foreign {
		x.config = "" // computed where a snapshot is compared with it
	}
	status := document.Section(root, "status")
	touched := map[part]bool{}
	for _, p := range s.parts {
		if p.resource == "" || !x.noResults {
			touched[p] = true
		}
	}
	if s.all {
		for uuid := range x.nodes {
			touched[part{uuid: uuid}] = true
		}
		for ns := range document.Children(status, "node_state") {
			touched[part{uuid: document.ID(ns)}] = true
		}
	}
	var uuids []string
	for p := range touched {
		uuids = append(uuids, p.uuid)
	}
	slices.Sort(uuids)
	var list []Difference
	for _, uuid := range slices.Compact(uuids) {
		d := x.updateNode(uuid, document.ChildWith(status, "node_state", "id", uuid), touched)
		if len(d.Ops)+len(d.GoneOps)+len(d.Attrs)+len(d.GoneAttrs) > 0 {
			list = append(list, d)
		}
	}
	return list
}

func (x *Index) updateNode(uuid string, state *etree.Element, touched map[part]bool) Difference {
	n := x.nodes[uuid]
	if n == nil {
		n = &nodeIndex{ops: map[string]map[string]string{}}
		x.nodes[uuid] = n
	}
	if state == nil {
		delete(x.nodes, uuid)
	}
	d := Difference{UUID: uuid}
	whole := touched[part{uuid: uuid}]
	if whole || touched[part{uuid: uuid, attrs: true}] {
		n.updateAttrs(state, &d)
	}
	was := map[string]map[string]string{}
	if whole {
		was, n.ops = n.ops, was
	}
	for p := range touched {
		if !whole && p.uuid == uuid && p.resource != "" {
			was[p.resource] = n.ops[p.resource]
			delete(n.ops, p.resource)
		}
	}
	if !x.noResults && (whole || len(was) > 0) {
		n.updateOps(state, was, whole, &d)
	}
	return d
}

// updateOps indexes the records of the resources that were taken out into was, or of all.
func (n *nodeIndex) updateOps(state *etree.Element, was map[string]map[string]string, all bool, d *Difference) {
	for r := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
		rsc := document.ID(r)
		old, touched := was[rsc]
		if !touched && !all {
			continue
		}
		runs := map[string]string{}
		n.ops[rsc] = runs
		for o := range document.Children(r, "lrm_rsc_op") {
			id := document.ID(o)
			if runs[id] = runOf(o); old[id] != runs[id] {
				d.Ops, d.Resources = append(d.Ops, o), append(d.Resources, rsc)
			}
		}
	}
	for rsc, old := range was {
		for id, run := range old {
			hadResult := !strings.HasPrefix(run, "-1:")
			if _, has := n.ops[rsc][id]; !has && hadResult {
				d.GoneOps = append(d.GoneOps, OpID{rsc, id})
			}
		}
	}
	slices.SortFunc(d.GoneOps, func(a, b OpID) int { return strings.Compare(a.Resource+a.Record, b.Resource+b.Record) })
}

func (n *nodeIndex) updateAttrs(state *etree.Element, d *Difference) {
	was := n.attrs
	n.attrs = transientAttrs(state)
	for name, v := range n.attrs {
		if old, had := was[name]; !had || old != v {
			d.Attrs = append(d.Attrs, name)
		}
	}
	for name := range was {
		if _, has := n.attrs[name]; !has {
			d.GoneAttrs = append(d.GoneAttrs, name)
		}
	}
	slices.Sort(d.Attrs)
	slices.Sort(d.GoneAttrs)
}

// runOf names the run that a record tells of.
func runOf(o *etree.Element) string {
	return strings.Join([]string{
		document.Get(o, "transition-magic"), document.Get(o, "call-id"), document.Get(o, "last-rc-change"),
		document.Get(o, "operation_key"),
	}, "|")
}

func transientAttrs(state *etree.Element) map[string]string {
	m := map[string]string{}
	ta := document.Child(state, "transient_attributes")
	if ta == nil {
		return m
	}
	for nv := range document.All(ta, "nvpair") {
		m[document.Get(nv, "name")] = document.Get(nv, "value")
	}
	return m
}

// Attr returns a transient attribute of a node, "" where it is not set.
func (x *Index) Attr(uuid, name string) string {
	if n := x.nodes[uuid]; n != nil {
		return n.attrs[name]
	}
	return ""
}
