// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// constraint holds a constraint's XML element and the IDs of the resources that the constraint
// refers to. References to tags and templates are expanded.
type constraint struct {
	id, tag string
	e       *etree.Element
	refs    map[string]bool
}

// constraints returns the constraints in the cluster's configuration.
func constraints(c *status.Cluster) []constraint {
	var out []constraint
	for e := range document.Children(document.At(c.Root, "configuration", "constraints"), "") {
		k := constraint{id: document.ID(e), tag: e.Tag, e: e, refs: map[string]bool{}}
		add := func(id string) {
			if id == "" {
				return
			}
			k.refs[id] = true
			for _, ref := range append(c.Tags[id], c.Templates[id]...) {
				k.refs[ref] = true
			}
		}
		for _, name := range []string{"rsc", "with-rsc", "first", "then"} {
			add(document.Get(e, name))
		}
		for ref := range document.All(e, "resource_ref") {
			add(document.ID(ref))
		}
		out = append(out, k)
	}
	return out
}

// referenceIDs returns all IDs by which a constraint can refer to the resource.
func referenceIDs(r *status.Resource) []string {
	var out []string
	for x := r; x != nil; x = x.Parent {
		out = append(out, x.ID, status.StripInstance(x.ID), x.XMLID())
	}
	return out
}

func (k *constraint) mentions(r *status.Resource) bool {
	for _, n := range referenceIDs(r) {
		if k.refs[n] {
			return true
		}
	}
	return false
}

// constraintsBetween returns the IDs of the constraints of one type that refer to both resources.
// The type is an XML tag such as "rsc_colocation".
func (x *search) constraintsBetween(tag string, a, b *status.Resource) []string {
	var out []string
	for i := range x.constraints {
		k := &x.constraints[i]
		if k.tag == tag && k.mentions(a) && k.mentions(b) {
			out = append(out, k.id)
		}
	}
	return out
}

// findConstraint returns the constraint with the given ID. If the ID belongs to a rule or a resource set,
// findConstraint returns the enclosing constraint.
func (e *Explainer) findConstraint(id string) *constraint { return e.constraintOf[id] }

// indexConstraints maps the IDs of constraints and of their elements to the first constraint that has them.
func indexConstraints(list []constraint) map[string]*constraint {
	index := map[string]*constraint{}
	for i := range list {
		for part := range document.All(list[i].e, "") {
			if id := document.ID(part); id != "" && index[id] == nil {
				index[id] = &list[i]
			}
		}
	}
	return index
}

// topID returns the ID of the resource's outermost ancestor, which is the ID to use in commands.
func topID(r *status.Resource) string { return r.Top(true).ID }

// configID returns the ID of the resource's XML element in the configuration.
func configID(r *status.Resource) string {
	if id := r.XMLID(); id != "" {
		return id
	}
	return r.ID
}

// findMetaOwner finds out where a meta-attribute of resource r is configured. It checks r first and then the
// ancestors of r, nearest first, and returns the first resource that sets the attribute. If no resource sets the
// attribute, it returns r.
func findMetaOwner(r *status.Resource, name string) *status.Resource {
	for h := r; h != nil; h = h.Parent {
		for b := range document.Children(h.XML, "meta_attributes") {
			if document.ChildWith(b, "nvpair", "name", name) != nil {
				return h
			}
		}
	}
	return r
}

// ruleEdits returns edits that might make a constraint's rule evaluate differently on the given node. Each edit changes
// one of the node attributes that the rule tests.
func (x *search) ruleEdits(k *constraint, node *status.Node) []Edit {
	var out []Edit
	for e := range document.All(k.e, "expression") {
		name := document.Get(e, "attribute")
		if name == "" || strings.HasPrefix(name, "#") || len(out) >= maxRuleEdits {
			continue
		}
		value, set := document.Get(e, "value"), x.setAttr(node.Name, name, "")
		_, has := node.Attrs[name]
		switch op := document.Get(e, "operation"); {
		case op == "not_defined" && !has, op == "defined" && !has, op == "ne" && !has && value == "":
			set.Value = "1"
		case op == "defined", op == "not_defined":
		case op == "eq" && node.Attrs[name] == value, op == "ne" && node.Attrs[name] != value && value == "":
		case op == "ne" && node.Attrs[name] == value:
		case op == "lt" || op == "lte" || op == "gt" || op == "gte":
			out = append(out, thresholdEdits(set, value)...)
			continue
		default:
			set.Value = value
		}
		if set.Value != "" || has {
			out = append(out, set)
		}
	}
	return out
}

// setAttr returns an edit that sets a node attribute. The edit sets a transient attribute in two cases: the node
// already has a transient attribute of that name, or the CIB's <nodes> section lacks the node. Otherwise, the edit
// sets a permanent attribute.
func (x *search) setAttr(node, name, value string) Edit {
	e := Edit{Kind: SetNodeAttr, Node: node, Name: name, Value: value}
	for p := range document.All(document.Child(nodeState(x.in.CIB, node), "transient_attributes"), "nvpair") {
		if document.Get(p, "name") == name {
			e.Lifetime = "reboot"
		}
	}
	if nodeElement(x.in.CIB, node) == nil {
		e.Lifetime = "reboot"
	}
	return e
}

// maxRuleEdits limits the number of edits that are derived from one rule.
const maxRuleEdits = 6

// thresholdEdits returns two edits for a rule that compares a node attribute with a number N.
// One edit sets the attribute to N-1, and the other sets it to N+1.
func thresholdEdits(e Edit, limit string) []Edit {
	n, ok := status.ParseAmount(limit)
	if !ok {
		return nil
	}
	low, high := e, e
	low.Value, high.Value = status.Score(n-1).String(), status.Score(n+1).String()
	return []Edit{low, high}
}
