// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Scope is a part of the CIB that holds name-value pairs, in the words of
// crm_attribute --type.
type Scope string

// The scopes.
const (
	ScopeCrmConfig   Scope = "crm_config"
	ScopeRscDefaults Scope = "rsc_defaults"
	ScopeOpDefaults  Scope = "op_defaults"
	ScopeNodes       Scope = "nodes"
	ScopeStatus      Scope = "status"
	ScopeTickets     Scope = "tickets"
	ScopeUtilization Scope = "utilization" // of a node
)

// A Place names one name-value pair.
type Place struct {
	Scope    Scope
	NodeID   string // for nodes, status, utilization
	NodeName string
	Set      string // id of the set; "" is any to find and the default to make
	SetType  string // tag of the set; "" is the scope's usual one
	ID       string // id of the nvpair; "" is any to find and the usual one to make
	Name     string
}

// NodeID gives the id of a node with the name, "" where it is unknown. Case does not
// matter.
func NodeID(root *etree.Element, uname string) string {
	for _, list := range [][2]string{{"nodes", "node"}, {"status", "node_state"}} {
		for n := range document.Children(document.Section(root, list[0]), list[1]) {
			if name := document.Get(n, "uname"); name != "" && strings.EqualFold(name, uname) {
				return document.ID(n)
			}
		}
	}
	return ""
}

// NodeName gives the name of a node with the id, "" where it is unknown.
func NodeName(root *etree.Element, id string) string {
	if n := document.ChildWith(document.Section(root, "nodes"), "node", "id", id); n != nil {
		return document.Get(n, "uname")
	}
	if n := document.ChildWith(document.Section(root, "status"), "node_state", "id", id); n != nil {
		return document.Get(n, "uname")
	}
	return ""
}

// owner gives the element whose sets hold the pair, or nil.
func (p Place) owner(root *etree.Element) *etree.Element {
	switch p.Scope {
	case ScopeNodes, ScopeUtilization:
		return document.ChildWith(document.Section(root, "nodes"), "node", "id", p.NodeID)
	case ScopeStatus:
		st := document.ChildWith(document.Section(root, "status"), "node_state", "id", p.NodeID)
		return document.Child(st, "transient_attributes")
	case ScopeTickets:
		return document.Section(root, "tickets")
	}
	return document.Section(root, string(p.Scope))
}

func (p Place) setTag() string {
	switch {
	case p.SetType != "":
		return p.SetType
	case p.Scope == ScopeCrmConfig:
		return "cluster_property_set"
	case p.Scope == ScopeRscDefaults || p.Scope == ScopeOpDefaults:
		return "meta_attributes"
	case p.Scope == ScopeUtilization:
		return "utilization"
	}
	return "instance_attributes"
}

// Find gives all pairs at the place; an empty name finds every name.
func Find(root *etree.Element, p Place) []*etree.Element {
	found, _ := p.find(root, false)
	return found
}

// find gives the pairs with the first set that has one. With always, those that hold only
// while a rule does are left out: a new value is not for them.
func (p Place) find(root *etree.Element, always bool) (found []*etree.Element, in *etree.Element) {
	for set := range document.Children(p.owner(root), p.setTag()) {
		if p.Set != "" && document.ID(set) != p.Set || always && !Always(set) {
			continue
		}
		for nv := range document.Children(set, "nvpair") {
			if (p.Name == "" || document.Get(nv, "name") == p.Name) && (p.ID == "" || document.ID(nv) == p.ID) {
				found = append(found, nv)
				if in == nil {
					in = set
				}
			}
		}
	}
	return found, in
}

// setID gives the id of the set to make.
func (p Place) setID() string {
	if p.Set != "" {
		return p.Set
	}
	switch p.Scope {
	case ScopeCrmConfig:
		return "cib-bootstrap-options"
	case ScopeRscDefaults:
		return "rsc_defaults-options"
	case ScopeOpDefaults:
		return "op_defaults-options"
	case ScopeUtilization:
		return "nodes-" + p.NodeID + "-utilization"
	case ScopeTickets:
		return "status-tickets"
	}
	return string(p.Scope) + "-" + p.NodeID
}

// Always reports whether what is in a set holds at all times: no rule decides on it.
func Always(set *etree.Element) bool { return document.Child(set, "rule") == nil }

// HomeSet returns the id of the set for a new pair of an owner: the usual one or, with
// anySet, the first there is. A set with a rule is passed over, since the pair might not
// hold in it, and one that only refers to another too.
func HomeSet(root, owner *etree.Element, tag, usual string, anySet bool) string {
	first := ""
	for set := range document.Children(owner, tag) {
		id := document.ID(set)
		if id == "" || !Always(set) {
			continue
		}
		if id == usual || anySet {
			return id
		}
		if first == "" {
			first = id
		}
	}
	if document.ByID(root, "", usual) == nil {
		return usual
	}
	if first != "" {
		return first
	}
	for n := 2; ; n++ { // ends: a document has an end
		if id := usual + "-" + strconv.Itoa(n); document.ByID(root, "", id) == nil {
			return id
		}
	}
}

// Update gives the XML of a modify request with leave to create (section is to
// be the scope's) that sets the pair: an existing one is changed where it is.
func (p Place) Update(root *etree.Element, value string) (section string, data *etree.Element) {
	setID, id := p.setID(), p.ID
	if found, in := p.find(root, p.Set == "" && p.ID == ""); len(found) > 0 {
		id, setID = document.ID(found[0]), document.ID(in)
	} else if p.Set == "" {
		anySet := p.Scope == ScopeNodes || p.Scope == ScopeStatus || p.Scope == ScopeUtilization
		setID = HomeSet(root, p.owner(root), p.setTag(), setID, anySet)
	}
	if id == "" {
		id = SanitizeID(setID + "-" + p.Name)
	}
	if name := NodeName(root, p.NodeID); name != "" {
		p.NodeName = name // as it is written there, whatever its case here
	}
	set := document.New(p.setTag(), "id", setID)
	document.Add(set, "nvpair", "id", id, "name", p.Name, "value", value)
	switch p.Scope {
	case ScopeNodes, ScopeUtilization:
		node := document.New("node", "id", p.NodeID, "uname", p.NodeName)
		// A guest node has no entry yet. Without a type it would be a member, unseen and so fenced.
		if state := document.ChildWith(document.Section(root, "status"), "node_state", "id", p.NodeID); document.Get(state, "remote_node") == "true" {
			document.Set(node, "type", "remote")
		}
		node.AddChild(set)
		return "nodes", node
	case ScopeStatus:
		st := document.New("node_state", "id", p.NodeID, "uname", p.NodeName)
		document.Add(st, "transient_attributes", "id", p.NodeID).AddChild(set)
		return "status", st
	}
	return string(p.Scope), set
}

// SanitizeID makes a text an XML id: what may not stand in one becomes a point.
func SanitizeID(s string) string {
	ok := func(c rune) bool {
		return c == '_' || c == '-' || c == '.' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
	}
	s = strings.Map(func(c rune) rune {
		if ok(c) {
			return c
		}
		return '.'
	}, s)
	if s == "" || strings.ContainsRune("0123456789-.", rune(s[0])) {
		s = "_" + s
	}
	return s
}
