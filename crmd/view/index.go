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

// An Index lets the controller detect changes in the CIB. It holds the last known state of the parts that the
// controller watches.
type Index struct {
	nodes  map[string]*nodeIndex // keyed by node ID
	config string                // the digest of the configuration in the last snapshot
	// noResults is set if operation records are not indexed.
	noResults bool
}

// IgnoreResults stops reporting changes of operation records. Only the DC needs them, and they make up most of the
// changes.
func (x *Index) IgnoreResults() { x.noResults = true }

// FollowResults resumes reporting changes of operation records, starting from the given document.
func (x *Index) FollowResults(root *etree.Element) {
	x.noResults = false
	x.Update(root, Scope{all: true})
}

type nodeIndex struct {
	ops   map[string]map[string]string // the executionKey value of each record, by resource and record ID
	attrs map[string]string            // transient attributes
	// connected is set if the node is a remote or guest node that is connected, and no longer counts as fenced.
	connected bool
}

// An OpID identifies an operation record by its resource and its own ID.
type OpID struct{ Resource, Record string }

// A Difference lists the changes in the status of one node.
type Difference struct {
	UUID      string
	Ops       []*etree.Element // new or changed records
	Resources []string         // the resource of each record in Ops
	GoneOps   []OpID
	Attrs     []string // names of attributes that are new or changed
	GoneAttrs []string
	Connected bool // the node is a remote or guest node that has just become usable
}

// A Scope is the part of the document that a change touches.
type Scope struct {
	Config, Tickets bool
	// Routine is set if the change touches only operation results, the CIB version, and cluster
	// properties in which agents store their own state.
	Routine bool
	// foreignProperty is set if the change touches a crm_config property that is not a
	// known cluster option.
	foreignProperty bool
	all             bool // any node_state may have changed
	parts           []statePart
}

// A statePart is a node_state element or a section of one.
type statePart struct {
	uuid     string
	resource string // if set, only the history of this resource
	attrs    bool   // only the transient attributes
	entry    bool   // only the XML attributes of node_state itself
}

// touchedPart returns the part of a node_state element that a change modifies. The caller reindexes only that
// part, so the time to handle an operation result does not depend on how many resources the node has.
func touchedPart(uuid string, change *etree.Element) statePart {
	p := statePart{uuid: uuid}
	path := document.Get(change, "path")
	_, below, _ := strings.Cut(path, "']")
	_, resource, inHistory := strings.Cut(below, "/lrm_resources/lrm_resource[")
	switch {
	case strings.Contains(path, "&"): // The ID has XML escapes, so reindex the whole node_state.
	case strings.HasPrefix(below, "/transient_attributes"):
		p.attrs = true
	case inHistory:
		p.resource, _ = firstXPathID(resource)
	case strings.HasSuffix(below, "/lrm_resources"):
		p.resource = document.ID(document.Child(change, "lrm_resource"))
	}
	return p
}

// ScopeOf returns the parts of the document that a patchset touches.
func ScopeOf(patch *etree.Element) Scope {
	s := Scope{Routine: true}
	for ch := range document.Children(patch, "change") {
		path := document.Get(ch, "path")
		if strings.HasPrefix(path, "/cib/configuration/crm_config/") && isForeignProperty(ch) {
			s.foreignProperty = true
			continue
		}
		s.Routine = s.Routine && (strings.Contains(path, "/lrm_resources") || isMetadataOnly(ch))
		switch {
		case strings.HasPrefix(path, "/cib/configuration"):
			s.Config = true
		case strings.HasPrefix(path, "/cib/status/tickets"):
			s.Tickets = true
		case path == "/cib/status" && document.Get(ch, "operation") == "create":
			if ns := document.Child(ch, "node_state"); ns != nil {
				s.parts = append(s.parts, statePart{uuid: document.ID(ns)})
			} else {
				s.Tickets = true
			}
		case strings.HasPrefix(path, "/cib/status/node_state["):
			switch uuid, ok := firstXPathID(path); {
			case !ok:
				s.all = true
			case document.At(ch, "change-result", "node_state") == nil:
				s.parts = append(s.parts, touchedPart(uuid, ch))
			case !isMetadataOnly(ch):
				s.parts = append(s.parts, statePart{uuid: uuid, entry: true})
			}
		case path == "/cib" && document.Get(ch, "operation") == "modify":
			// Attributes such as the version and have-quorum are not indexed.
		default:
			s.all, s.Config = true, s.Config || !strings.HasPrefix(path, "/cib/status")
		}
	}
	return s
}

// isMetadataOnly reports whether a change only updates an element's version, timestamp or author.
func isMetadataOnly(change *etree.Element) bool {
	for a := range document.Children(document.Child(change, "change-list"), "change-attr") {
		switch document.Get(a, "name") {
		case "epoch", "num_updates", "cib-last-written", "update-origin", "update-client", "update-user", "crm-debug-origin":
		default:
			return false
		}
	}
	return document.Get(change, "operation") == "modify"
}

// isForeignProperty reports whether a change only modifies the value of a cluster property that
// is not a cluster option. Database agents keep their own state in such properties and update it
// often.
func isForeignProperty(change *etree.Element) bool {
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

// firstXPathID returns the ID in the first [@id='…'] predicate of an XPath.
func firstXPathID(path string) (string, bool) {
	_, rest, ok := strings.Cut(path, "@id='")
	if !ok {
		return "", false
	}
	id, _, ok := strings.Cut(rest, "'")
	return id, ok
}

// Replace indexes a document that replaces the previous one. It reports whether the configuration has changed, and
// returns the changes in the status.
func (x *Index) Replace(root *etree.Element) (configured bool, list []Difference) {
	digest := ""
	if conf := document.Child(root, "configuration"); conf != nil {
		digest = document.Digest(conf)
	}
	configured = digest != x.config
	x.config = digest
	return configured, x.Update(root, Scope{all: true})
}

// Update reindexes the given scope of the document and returns the changes.
func (x *Index) Update(root *etree.Element, s Scope) []Difference {
	if x.nodes == nil {
		x.nodes = map[string]*nodeIndex{}
	}
	if s.Config || s.foreignProperty {
		x.config = "" // Only snapshots compute the digest, so the next snapshot counts as a configuration change.
	}
	status := document.Section(root, "status")
	touched := map[statePart]bool{}
	for _, p := range s.parts {
		if p.resource == "" || !x.noResults {
			touched[p] = true
		}
	}
	if s.all {
		for uuid := range x.nodes {
			touched[statePart{uuid: uuid}] = true
		}
		for ns := range document.Children(status, "node_state") {
			touched[statePart{uuid: document.ID(ns)}] = true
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
		if len(d.Ops)+len(d.GoneOps)+len(d.Attrs)+len(d.GoneAttrs) > 0 || d.Connected {
			list = append(list, d)
		}
	}
	return list
}

func (x *Index) updateNode(uuid string, state *etree.Element, touched map[statePart]bool) Difference {
	n := x.nodes[uuid]
	if n == nil {
		n = &nodeIndex{ops: map[string]map[string]string{}}
		x.nodes[uuid] = n
	}
	if state == nil {
		delete(x.nodes, uuid)
	}
	wasConnected := n.connected
	n.connected = isConnectedRemote(state)
	d := Difference{UUID: uuid, Connected: n.connected && !wasConnected}
	whole := touched[statePart{uuid: uuid}]
	if whole || touched[statePart{uuid: uuid, attrs: true}] {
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

// isConnectedRemote reports whether a node_state element shows a remote or guest node that is connected and not fenced.
func isConnectedRemote(state *etree.Element) bool {
	fencedAt := document.Get(state, "node_fenced")
	return document.Get(state, "remote_node") == "true" && document.Get(state, "in_ccm") == "true" && (fencedAt == "" || fencedAt == "0")
}

// updateOps reindexes the operation records of a node's resources. The map "was" holds the
// previous index entries of the resources that have changed. Only those resources are
// reindexed, unless "all" is true.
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
			if runs[id] = executionKey(o); old[id] != runs[id] {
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

// executionKey returns a string that distinguishes one run of an operation from other runs of the same operation.
// The string is built from the attributes of the operation record.
func executionKey(o *etree.Element) string {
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

// Attr returns a transient attribute of a node, or "" if it is not set.
func (x *Index) Attr(uuid, name string) string {
	if n := x.nodes[uuid]; n != nil {
		return n.attrs[name]
	}
	return ""
}
