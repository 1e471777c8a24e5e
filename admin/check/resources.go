// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// A resourceIndex holds the primitives and templates of a CIB.
type resourceIndex struct {
	list []*etree.Element // in document order
	byID map[string]*etree.Element
	uses map[lrmd.Agent]bool
}

// indexResources indexes a CIB, which may be nil.
func indexResources(root *etree.Element) resourceIndex {
	x := resourceIndex{byID: map[string]*etree.Element{}, uses: map[lrmd.Agent]bool{}}
	if root == nil {
		return x
	}
	for e := range document.All(document.Section(root, "resources"), "") {
		if e.Tag == "primitive" || e.Tag == "template" {
			x.list = append(x.list, e)
			x.byID[document.ID(e)] = e
			x.uses[x.agentOf(e)] = true
		}
	}
	return x
}

// agentOf returns the agent of a primitive or template. The agent's type is empty if the template is missing.
func (x resourceIndex) agentOf(e *etree.Element) lrmd.Agent {
	if t := x.templateOf(e); t != nil {
		e = t
	}
	return lrmd.Agent{Class: document.Get(e, "class"), Provider: document.Get(e, "provider"), Type: document.Get(e, "type")}
}

func (x resourceIndex) templateOf(e *etree.Element) *etree.Element {
	if id := document.Get(e, "template"); id != "" {
		return x.byID[id]
	}
	return nil
}

// inherited returns the elements from which a resource inherits: its template, and the parameter sets of its parents.
func (x resourceIndex) inherited(e *etree.Element) []*etree.Element {
	var from []*etree.Element
	if t := x.templateOf(e); t != nil {
		from = append(from, t)
	}
	for above := e.Parent(); grammar.IsResource(above); above = above.Parent() {
		from = slices.AppendSeq(from, document.Children(above, "instance_attributes"))
	}
	return from
}

// hasEqual reports whether the index has a resource with the same definition as e.
func (x resourceIndex) hasEqual(e *etree.Element) bool {
	own := x.byID[document.ID(e)]
	return own != nil && document.Equal(own, e)
}

// affectedSince returns the IDs of the resources whose own or inherited definition differs from that in old.
func (x resourceIndex) affectedSince(old resourceIndex) map[string]bool {
	affected := map[string]bool{}
	for _, e := range x.list {
		id := document.ID(e)
		affected[id] = !old.hasEqual(e) || !slices.EqualFunc(x.inherited(e), old.inherited(old.byID[id]), document.Equal)
	}
	return affected
}

// The type descriptions caches the metadata of agents. A nil value marks a missing agent.
type descriptions map[lrmd.Agent]*metadata.Agent

// metadataOf returns the metadata of a resource's agent. It returns nil if the element is not a selected primitive or
// template, or if the agent is missing.
func (c *checker) metadataOf(e *etree.Element) *metadata.Agent {
	a := c.resources.agentOf(e)
	if c.Machine.Describe == nil || a.Type == "" || c.resources.byID[document.ID(e)] != e || !c.selected(document.ID(e)) {
		return nil
	}
	m, asked := c.described[a]
	if !asked {
		m = c.Machine.Describe(a)
		c.described[a] = m
	}
	return m
}

func hasParameter(m *metadata.Agent, name string) bool {
	return m != nil && slices.ContainsFunc(m.Parameters, func(p metadata.Parameter) bool { return p.Name == name })
}
