// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cib/xpath"
)

// A Scope is a part of the CIB that holds name-value pairs. The names are those of crm_attribute --type.
type Scope string

// The supported scopes.
const (
	ScopeCrmConfig   Scope = "crm_config"
	ScopeRscDefaults Scope = "rsc_defaults"
	ScopeOpDefaults  Scope = "op_defaults"
	ScopeNodes       Scope = "nodes"
	ScopeStatus      Scope = "status"
	ScopeTickets     Scope = "tickets"
	ScopeUtilization Scope = "utilization" // a node's utilization attributes
)

// A Place identifies a name-value pair in the CIB.
type Place struct {
	Scope    Scope
	NodeID   string // used by the nodes, status and utilization scopes
	NodeName string
	Set      string // ID of the set; if "", any set matches and a new set gets the default ID
	SetType  string // tag of the set; "" means the default for the scope
	ID       string // ID of the nvpair; if "", any ID matches and a new nvpair gets the default ID
	Name     string
}

// NodeID returns the ID of the named node, or "" if the node is unknown. The name is case-insensitive.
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

// NodeName returns the name of the node with the given ID, or "" if the node is unknown.
func NodeName(root *etree.Element, id string) string {
	if n := document.ChildWith(document.Section(root, "nodes"), "node", "id", id); n != nil {
		return document.Get(n, "uname")
	}
	if n := document.ChildWith(document.Section(root, "status"), "node_state", "id", id); n != nil {
		return document.Get(n, "uname")
	}
	return ""
}

// Spelling returns a node's name in the letter case that the CIB uses. If the node is not in the CIB, Spelling returns
// the given name. An update of a transient attribute must use the returned name rather than the name that the client
// sent. The update writes the name into the node_state element. If the letter case differed there, the scheduler would
// not find the element.
func Spelling(root *etree.Element, id, name string) string {
	state := document.ChildWith(document.Section(root, "status"), "node_state", "id", id)
	for _, known := range []string{document.Get(state, "uname"), NodeName(root, id)} {
		if strings.EqualFold(known, name) {
			return known
		}
	}
	return name
}

// The owner method returns the element that contains the attribute sets for p. That element can be, for example, a node
// element or the crm_config section. It returns nil if that element does not exist.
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

// Find returns all nvpairs that match p. An empty name matches every name.
func Find(root *etree.Element, p Place) []*etree.Element {
	found, _ := p.find(root, false)
	return found
}

// find returns the matching nvpairs, and the first set that contains a match. If
// unconditionalOnly is true, it skips sets that have a rule, because a new value must not go
// into a conditional set.
func (p Place) find(root *etree.Element, unconditionalOnly bool) (found []*etree.Element, in *etree.Element) {
	for set := range document.Children(p.owner(root), p.setTag()) {
		if p.Set != "" && document.ID(set) != p.Set || unconditionalOnly && !Always(set) {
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

// Deletion returns a request that deletes all nvpairs that match p. The request does not depend on
// the caller's copy of the document, which may be outdated.
func (p Place) Deletion() cib.Request {
	section, owner := string(p.Scope), ""
	switch p.Scope {
	case ScopeNodes, ScopeUtilization:
		section, owner = "nodes", "/node[@id="+xpath.Literal(p.NodeID)+"]"
	case ScopeStatus:
		owner = "/node_state[@id=" + xpath.Literal(p.NodeID) + "]/transient_attributes"
	}
	tags, _ := document.SectionPath(section)
	path := "/cib/" + strings.Join(tags, "/") + owner + "/" + p.setTag() + predicate("id", p.Set) +
		"/nvpair" + predicate("id", p.ID) + predicate("name", p.Name)
	return cib.Request{Op: cib.OpDeleteAll, Section: section, XPath: path}
}

// predicate returns an XPath predicate that requires an attribute to have a value, or "" if the value is empty.
func predicate(name, value string) string {
	if value == "" {
		return ""
	}
	return "[@" + name + "=" + xpath.Literal(value) + "]"
}

// setID returns the ID for a newly created set.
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

// Always reports whether a set applies unconditionally, that is, whether it has no rule.
func Always(set *etree.Element) bool { return document.Child(set, "rule") == nil }

// IsShared reports whether any element of the configuration has an id-ref that points to the given set.
func IsShared(root, set *etree.Element) bool {
	for e := range document.All(document.Child(root, "configuration"), set.Tag) {
		if ref, ok := document.Lookup(e, "id-ref"); ok && ref == document.ID(set) {
			return true
		}
	}
	return false
}

// HomeSet returns the ID of the attribute set that should receive a new nvpair. The set might not exist yet. If
// the argument anySet is true, HomeSet chooses the first suitable set of the owner element. If anySet is false or
// no set is suitable, HomeSet prefers the default ID, which the caller passes in the argument "usual".
//
// Three kinds of set are unsuitable, and HomeSet never chooses them. The first is a set that is only a reference
// to another set. The second is a set that has a rule, because the nvpair might not take effect there. The third
// is a set that other elements refer to, because the nvpair would affect those elements too.
func HomeSet(root, owner *etree.Element, tag, usual string, anySet bool) string {
	return homeSet(root, owner, tag, usual, anySet, func(*etree.Element) bool { return true })
}

// SetForNewPair chooses the attribute set for a new nvpair. It is like [HomeSet], but has one more condition: the new
// value must not be overridden by another set. Sets that have a rule are ignored for this check. It returns a new,
// empty element that represents the chosen set in a modify request.
func SetForNewPair(root, owner *etree.Element, tag, usual, name string, anySet bool) *etree.Element {
	order := rule.PrecedenceOf(root, owner, tag).Unconditional()
	id := homeSet(root, owner, tag, usual, anySet, func(set *etree.Element) bool { return order.Prevails(set, name) })
	if document.ChildWith(owner, tag, "id", id) != nil {
		return document.New(tag, "id", id)
	}
	return order.NewSet(tag, name, "id", id)
}

func homeSet(root, owner *etree.Element, tag, usual string, anySet bool, fits func(set *etree.Element) bool) string {
	first := ""
	for set := range document.Children(owner, tag) {
		id := document.ID(set)
		if id == "" || !Always(set) || IsShared(root, set) || !fits(set) {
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
	return UnusedID(root, usual)
}

// UnusedID chooses an ID for a new nvpair. It returns the default ID (the argument "usual") if
// no element in the given subtree has that ID. Otherwise it appends a number, because a modify
// request with a duplicate ID would overwrite the existing nvpair.
//
// The default ID can already be in use if an nvpair was renamed, or if [SanitizeID] maps two
// names to the same ID.
func UnusedID(within *etree.Element, usual string) string {
	return firstFreeID(usual, func(id string) bool { return document.ByID(within, "", id) != nil })
}

// firstFreeID returns the default ID, with a number appended if that ID is taken.
func firstFreeID(usual string, taken func(id string) bool) string {
	id := usual
	for n := 2; taken(id); n++ {
		id = usual + "-" + strconv.Itoa(n)
	}
	return id
}

// Update builds a modify request that assigns a value to the nvpair at p. It returns the section and the data for
// the request. [Place.NeedsCreate] determines the request's CanCreate flag. An existing nvpair is updated in
// place.
func (p Place) Update(root *etree.Element, value string) (section string, data *etree.Element) {
	set, id := document.New(p.setTag(), "id", p.setID()), p.ID
	if found, in := p.find(root, p.Set == "" && p.ID == ""); len(found) > 0 {
		nv := found[0]
		if len(found) > 1 && p.Scope != ScopeStatus {
			if source, deciding := p.precedence(root).Unconditional().Source(p.Name); slices.Contains(found, deciding) {
				in, nv = source, deciding
			}
		}
		id, p.Name = document.ID(nv), document.Get(nv, "name") // p might specify only the ID and not the name
		document.Set(set, "id", document.ID(in))
	} else if p.Set == "" && p.Scope == ScopeStatus { // the same set that [Table.Writes] chooses
		document.Set(set, "id", HomeSet(root, p.owner(root), set.Tag, document.ID(set), true))
	} else if p.Set == "" {
		set = SetForNewPair(root, p.owner(root), set.Tag, document.ID(set), p.Name, p.Scope == ScopeNodes || p.Scope == ScopeUtilization)
	}
	if id == "" && p.Scope == ScopeCrmConfig {
		// An option can have two names. If the set already contains the option under its other name, reuse that
		// nvpair and rename it. Adding a second nvpair would be wrong, because one of the two nvpairs would
		// override the other.
		id = document.ID(options.Synonym(document.ChildWith(p.owner(root), set.Tag, "id", document.ID(set)), p.Name))
	}
	if id == "" {
		id = SanitizeID(document.ID(set) + "-" + p.Name)
		if p.Scope != ScopeStatus { // IDs need not be unique in the status section
			id = UnusedID(root, id)
		}
	}
	if name := NodeName(root, p.NodeID); name != "" {
		p.NodeName = name // use the spelling from the CIB, which may differ in case
	}
	document.Add(set, "nvpair", "id", id, "name", p.Name, "value", value)
	switch p.Scope {
	case ScopeNodes, ScopeUtilization:
		node := document.New("node", "id", p.NodeID, "uname", p.NodeName)
		// A guest node may have no entry in the nodes section yet, so this request may create one. Give the
		// entry the type "remote". Without a type, the entry would describe a cluster node that has never been
		// seen, and the cluster would fence that node.
		state := document.ChildWith(document.Section(root, "status"), "node_state", "id", p.NodeID)
		if document.Get(state, "remote_node") == "true" {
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

// NeedsCreate reports whether a request from [Place.Update] must have the flag CanCreate. The result is false if the
// request updates an existing entry in the nodes section. For such a request, the flag is dangerous, because another
// client might remove the node at the same time. With CanCreate, the request would recreate the node's entry, and the
// cluster would fence the removed node.
func (p Place) NeedsCreate(root *etree.Element) bool {
	return p.Scope != ScopeNodes && p.Scope != ScopeUtilization ||
		document.ChildWith(document.Section(root, "nodes"), "node", "id", p.NodeID) == nil
}

func (p Place) precedence(root *etree.Element) rule.Precedence {
	return rule.PrecedenceOf(root, p.owner(root), p.setTag())
}

// Overridden checks whether the value that [Place.Update] would write is overridden by another attribute set. If so,
// it returns a warning. Otherwise it returns "".
func (p Place) Overridden(root *etree.Element, value string) string {
	if found, _ := p.find(root, true); len(found) > 0 && document.Get(found[0], "id-ref") != "" {
		return p.Name + " takes its value from " + document.Get(found[0], "id-ref") + ", so the new value has no effect; " +
			"delete the attribute and set it again"
	}
	_, data := p.Update(root, value)
	for nv := range document.All(data, "nvpair") {
		for set := range document.Children(p.owner(root), "cluster_property_set") {
			other := options.Overriding(set, document.Get(nv, "name"))
			if other != nil && document.ID(other) != document.ID(nv) && document.Get(other, "value") != value {
				return document.Get(other, "name") + " sets the same option and takes precedence; delete it"
			}
		}
		return p.precedence(root).Overridden(document.ID(nv.Parent()), document.Get(nv, "name"), value)
	}
	return ""
}

// SanitizeID turns a string into a valid XML ID by replacing invalid characters with dots.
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
