// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/pattern"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// unpackConstraints parses the constraints section of the CIB.
func (s *scheduler) unpackConstraints() {
	list := document.At(s.c.Root, "configuration", "constraints")
	for e := range document.Children(list, "") {
		if document.ID(e) == "" {
			s.errorf("ignoring <" + e.Tag + "> constraint without id")
			continue
		}
		switch e.Tag {
		case "rsc_order":
			s.unpackOrder(e)
		case "rsc_colocation":
			s.unpackColocation(e)
		case "rsc_location":
			s.unpackLocation(e)
		case "rsc_ticket":
			s.unpackTicket(e)
		default:
			s.errorf("unsupported constraint type: " + e.Tag)
		}
	}
	s.interleaveMinimumOrders()
}

// maxErrors limits the number of configuration errors that are recorded.
const maxErrors = 1000

func (s *scheduler) errorf(text string) {
	if slices.Contains(s.c.Errors, text) {
		return
	}
	if len(s.c.Errors) < maxErrors {
		s.c.Errors = append(s.c.Errors, text)
	}
}

// resource returns the resource that an ID in a constraint refers to, or nil. If the ID names a group
// or primitive inside a clone, it returns the clone.
//
// Pacemaker resolves the ID of a resource inside a clone only if that ID appears in the operation history.
// Otherwise, Pacemaker ignores the constraint. This function does the same for a CIB that comes from Pacemaker.
func (s *scheduler) resource(id string) *rsc {
	if id == "" {
		return nil
	}
	r := s.of[s.c.FindResource(id, status.MatchHistory)]
	if r == nil && s.c.IsRunByQuorate() {
		r = s.of[s.c.FindResource(id, status.MatchClone)]
	}
	if r != nil && r.ID != id {
		r = r.top()
	}
	return r
}

// tagRefs returns the IDs that a template or tag expands to.
func (s *scheduler) tagRefs(id string) []string {
	if refs := s.c.Templates[id]; len(refs) > 0 {
		return refs
	}
	return s.c.Tags[id]
}

// isUnusedTemplate reports whether id names a template that no resource uses. In a resource set, such a template stands
// for no resources. Pacemaker ignores the rest of the constraint instead, so that deleting the last user of a template
// would remove the orders, colocations and tickets of other resources.
func (s *scheduler) isUnusedTemplate(id string) bool {
	users, isTemplate := s.c.Templates[id]
	return isTemplate && len(users) == 0 && s.c.IsRunByQuorate()
}

// maxSetRefs limits the number of tags and resources in an expanded resource set. Without a limit, the expansion would
// never end if tags referred to each other in a loop.
const maxSetRefs = 100_000

// expandSets returns a copy of a constraint in which each tag in a resource set is replaced by the
// tagged resources. It returns nil if no set contains a tag, or if a set refers to an unknown ID.
// After a nil result, the caller uses the original constraint.
func (s *scheduler) expandSets(e *etree.Element) *etree.Element {
	if document.Child(e, "resource_set") == nil {
		return nil
	}
	cp := document.Clone(e)
	any := false
	for _, set := range cp.SelectElements("resource_set") {
		var todo, out []string
		for ref := range document.Children(set, "resource_ref") {
			todo = append(todo, document.ID(ref))
		}
		for n := 0; len(todo) > 0; n++ {
			id := todo[0]
			todo = todo[1:]
			if s.resource(id) != nil {
				out = append(out, id)
				continue
			}
			refs := s.tagRefs(id)
			if len(refs) == 0 && !s.isUnusedTemplate(id) || n > maxSetRefs {
				s.errorf("ignoring resource sets for constraint '" + document.ID(e) + "' because '" + id +
					"' is not a valid resource or tag")
				return nil
			}
			any = true
			todo = append(slices.Clone(refs), todo...) // the references may be tags themselves
		}
		set.Child = nil
		for _, id := range out {
			document.Add(set, "resource_ref", "id", id)
		}
		// Keep an empty set in an anti-colocation, where its removal would separate the two neighboring sets.
		if len(out) == 0 && any && !strings.HasPrefix(document.Get(e, "score"), "-") {
			cp.RemoveChild(set)
		}
	}
	if !any || document.Child(cp, "resource_set") == nil {
		return nil
	}
	return cp
}

// convertToSet replaces a constraint attribute, such as "rsc", with an equivalent resource set. It
// returns the set, or nil if nothing was replaced. An attribute that names a tag is always replaced. An
// attribute that names a resource is replaced only if convert is true.
func (s *scheduler) convertToSet(e *etree.Element, attr string, convert bool) *etree.Element {
	id, has := document.Lookup(e, attr)
	if !has {
		return nil
	}
	r := s.resource(id)
	var set *etree.Element
	switch {
	case r == nil:
		set = document.Add(e, "resource_set", "id", id)
		for _, ref := range s.tagRefs(id) {
			document.Add(set, "resource_ref", "id", ref)
		}
		document.Set(set, "sequential", "false")
	case convert:
		set = document.Add(e, "resource_set", "id", id)
		document.Add(set, "resource_ref", "id", id)
	default:
		return nil
	}
	document.Unset(e, attr)
	return set
}

// isValidReference reports whether id refers to a resource, template or tag.
func (s *scheduler) isValidReference(constraint, id string) bool {
	if s.resource(id) == nil && len(s.tagRefs(id)) == 0 {
		s.errorf("ignoring constraint '" + constraint + "' because '" + id + "' is not a valid resource or tag")
		return false
	}
	return true
}

// expandUnaryTags expands tags in a constraint that refers to one resource in its rsc attribute.
func (s *scheduler) expandUnaryTags(e *etree.Element, roleAttr string) (*etree.Element, bool) {
	if x := s.expandSets(e); x != nil {
		return x, true
	}
	id, has := document.Lookup(e, "rsc")
	if !has {
		return e, true
	}
	if !s.isValidReference(document.ID(e), id) {
		return nil, false
	}
	if s.resource(id) != nil {
		return e, true
	}
	cp := document.Clone(e)
	if set := s.convertToSet(cp, "rsc", false); set != nil {
		if role, has := document.Lookup(e, roleAttr); has {
			document.Set(set, "role", role)
			document.Unset(cp, roleAttr)
		}
	}
	return cp, true
}

// expandBinaryTags expands tags in a constraint that refers to two resources.
func (s *scheduler) expandBinaryTags(e *etree.Element, attr1, attr2, from1, from2, to string) (*etree.Element, bool) {
	if x := s.expandSets(e); x != nil {
		return x, true
	}
	id1, has1 := document.Lookup(e, attr1)
	id2, has2 := document.Lookup(e, attr2)
	if !has1 || !has2 {
		return e, true
	}
	if !s.isValidReference(document.ID(e), id1) || !s.isValidReference(document.ID(e), id2) {
		return nil, false
	}
	r1, r2 := s.resource(id1), s.resource(id2)
	if r1 != nil && r2 != nil {
		return e, true
	}
	if r1 == nil && r2 == nil && e.Tag == "rsc_colocation" {
		s.errorf("ignoring constraint '" + document.ID(e) + "' because two templates or tags cannot be colocated")
		return nil, false
	}
	cp := document.Clone(e)
	for _, side := range [][2]string{{attr1, from1}, {attr2, from2}} {
		set := s.convertToSet(cp, side[0], true)
		if v, has := document.Lookup(e, side[1]); set != nil && has {
			document.Set(set, to, v)
			document.Unset(cp, side[1])
		}
	}
	return cp, true
}

// setMembers returns the resources of a set. If one of them does not exist, ok is false.
func (s *scheduler) setMembers(set *etree.Element) (list []*rsc, ok bool) {
	for ref := range document.Children(set, "resource_ref") {
		r := s.resource(document.ID(ref))
		if r == nil {
			s.errorf(document.ID(set) + ": no resource found for " + document.ID(ref))
			return list, false
		}
		list = append(list, r)
	}
	return list, true
}

// boolAttr parses a boolean attribute. The second result is true if the attribute is
// present and valid.
func boolAttr(e *etree.Element, name string) (v, set bool) { return value.Bool(document.Get(e, name)) }

// constraintRole parses the role that a constraint is limited to. The role "Started" means
// that the constraint applies to any role.
func (s *scheduler) constraintRole(id, spec string, has bool) (status.Role, bool) {
	if !has {
		return status.RoleUnknown, true
	}
	switch role := status.ParseRole(spec); role {
	case status.RoleUnknown:
		s.errorf("ignoring constraint " + id + ": invalid role '" + spec + "'")
		return role, false
	case status.RoleStarted:
		return status.RoleUnknown, true
	default:
		return role, true
	}
}

// A location holds node scores for one resource. They come from a location constraint or from node health.
type location struct {
	kind  CauseKind
	id    string // the ID of the constraint's rule if it has one, or else that of the constraint
	rsc   *rsc
	role  status.Role
	probe status.ProbeMode
	nodes []place
	named []*node // the nodes that the constraint selects by name
	// usesAttributes is true if the constraint's scores depend on node attributes. Those attributes might be missing
	// after the CIB's status section has been lost.
	usesAttributes bool
}

type place struct {
	node  *node
	score score
}

func (s *scheduler) newLocation(id string, r *rsc, discovery string, nodes []place) *location {
	l := &location{kind: CauseLocation, id: id, rsc: r, nodes: nodes}
	switch strings.ToLower(discovery) {
	case "", "always":
	case "never":
		l.probe = status.ProbeNever
	case "exclusive":
		l.probe = status.ProbeExclusive
		r.Set(status.ExclusiveProbes)
	default:
		s.errorf("invalid resource-discovery value " + discovery + " in location constraint")
	}
	s.locations = append(s.locations, l)
	r.locations = append(r.locations, l)
	return l
}

func (s *scheduler) unpackLocation(e *etree.Element) {
	x, ok := s.expandUnaryTags(e, "role")
	if !ok {
		return
	}
	sets := false
	for set := range document.Children(x, "resource_set") {
		sets = true
		list, ok := s.setMembers(set)
		role, hasRole := document.Lookup(set, "role")
		score, hasScore := document.Lookup(set, "score")
		for _, r := range list {
			s.addLocation(x, r, optionalAttr{role, hasRole}, optionalAttr{score, hasScore}, nil)
		}
		if !ok {
			return
		}
	}
	if sets {
		return
	}
	if id, has := document.Lookup(x, "rsc"); has {
		s.addLocation(x, s.resource(id), optionalAttr{}, optionalAttr{}, nil)
	}
	if expr, has := document.Lookup(x, "rsc-pattern"); has {
		s.addPatternLocation(x, expr)
	}
}

// optionalAttr holds the value of an XML attribute and records whether the attribute is present.
type optionalAttr struct {
	value string
	has   bool
}

func (s *scheduler) addPatternLocation(e *etree.Element, expr string) {
	expr, invert := strings.CutPrefix(expr, "!")
	re, err := pattern.Compile(expr)
	if err != nil {
		s.errorf("ignoring constraint '" + document.ID(e) + "' because rsc-pattern has invalid value '" + expr + "'")
		return
	}
	for _, r := range s.rscs {
		m := re.FindStringSubmatch(r.ID)
		if (m != nil) == invert {
			continue
		}
		s.addLocation(e, r, optionalAttr{}, optionalAttr{}, m)
	}
}

// addLocation applies an rsc_location element to one resource.
func (s *scheduler) addLocation(e *etree.Element, r *rsc, role, value optionalAttr, sub []string) {
	if r == nil {
		return
	}
	id := document.ID(e)
	name, hasNode := document.Lookup(e, "node")
	if !value.has {
		value.value, value.has = document.Lookup(e, "score")
	}
	if !hasNode || !value.has {
		s.addRuleLocation(e, r, sub)
		return
	}
	n := s.findNode(name)
	if n == nil {
		return
	}
	sc, ok := s.c.ParseScore(value.value, 0)
	if !ok {
		s.errorf("ignoring location constraint " + id + " because '" + value.value + "' is not a valid score")
		return
	}
	if !role.has {
		role.value, role.has = document.Lookup(e, "role")
	}
	filter, ok := locationRole(role)
	if !ok {
		s.errorf("ignoring location constraint " + id + " because '" + role.value + "' is not a valid role")
		return
	}
	l := s.newLocation(id, r, document.Get(e, "resource-discovery"), []place{{n, sc}})
	l.role, l.named = filter, []*node{n}
}

func locationRole(o optionalAttr) (status.Role, bool) {
	if !o.has {
		return status.RoleUnknown, true
	}
	switch role := status.ParseRole(o.value); role {
	case status.RoleUnknown:
		return role, false
	case status.RoleStarted, status.RoleUnpromoted:
		return status.RoleUnknown, true
	default:
		return role, true
	}
}

func (s *scheduler) addRuleLocation(e *etree.Element, r *rsc, sub []string) {
	x := document.Child(e, "rule")
	if x == nil {
		return
	}
	id := document.ID(x)
	spec, has := document.Lookup(x, "role")
	role, ok := locationRole(optionalAttr{spec, has})
	op := strings.ToLower(document.Get(x, "boolean-op"))
	if id == "" || !ok || op != "" && op != "and" && op != "or" {
		s.errorf("ignoring location constraint '" + document.ID(e) + "' because its rule '" + id + "' is not valid")
		return
	}
	attr, byAttr := document.Lookup(x, "score-attribute")
	var fixed score
	if !byAttr {
		v, has := document.Lookup(x, "score")
		if fixed, ok = s.c.ParseScore(v, 0); !has || !ok {
			s.errorf("ignoring location constraint rule " + id + " because it has no valid score")
			return
		}
	}
	for i := range sub {
		attr = strings.ReplaceAll(attr, "%"+string(rune('0'+i)), sub[i])
	}
	in := &rule.Input{Now: s.c.Now, Meta: r.Meta, Submatches: sub, Change: s.c.Recheck}
	var places []place
	for _, n := range s.nodes {
		in.Node, in.Params = n.Attrs, s.c.Params(r.Resource, n)
		if !rule.Holds(x, in) {
			continue
		}
		v := fixed
		if byAttr {
			text, _ := n.Attr(attr, r.Meta["container-attribute-target"], status.CurrentHost)
			if v, ok = s.c.ParseScore(text, 0); text == "" || !ok {
				continue
			}
		}
		places = append(places, place{n, v})
	}
	l := s.newLocation(id, r, document.Get(e, "resource-discovery"), places)
	l.role, l.named = role, s.nodesNamedIn(x)
	l.usesAttributes = byAttr || testsNodeAttribute(x)
}

// testsNodeAttribute reports whether a rule tests a node attribute that is not built in.
func testsNodeAttribute(x *etree.Element) bool {
	for e := range document.All(x, "expression") {
		if !slices.Contains([]string{status.AttrName, "#id", "#kind"}, document.Get(e, "attribute")) {
			return true
		}
	}
	return false
}

// nodesNamedIn returns the nodes that a rule selects with an expression of the form "#uname eq NAME".
func (s *scheduler) nodesNamedIn(x *etree.Element) (named []*node) {
	for e := range document.All(x, "expression") {
		if document.Get(e, "attribute") != status.AttrName || document.Get(e, "operation") != "eq" {
			continue
		}
		if n := s.findNode(document.Get(e, "value")); n != nil {
			named = append(named, n)
		}
	}
	return named
}

// applyOwnLocation applies the scores of a location constraint to the resource itself, but not to
// the resource's children.
func (r *rsc) applyOwnLocation(l *location) {
	if l.role > status.RoleUnknown && l.role != r.NextRole {
		return
	}
	for _, p := range l.nodes {
		v := p.score
		a := r.allowed.get(p.node)
		if a == nil {
			a = &nodeScore{node: p.node, probe: p.node.BaseProbe}
			r.allowed[p.node.Index] = a
		}
		a.add(v, r.s.cause(l.kind, l.id, nil))
		if a.probe < l.probe {
			if l.probe == status.ProbeExclusive {
				r.Set(status.ExclusiveProbes)
			}
			a.probe = l.probe
		}
	}
}
