// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// metaAttrs holds the meta-attributes of an action. The configured attributes are shared
// with other actions of the same operation. The attributes that the scheduler sets belong
// to this action alone.
type metaAttrs struct {
	base *opMeta      // may be nil
	own  []graph.Attr // overrides base
}

// opMeta holds the configured meta-attributes of an operation.
type opMeta struct {
	values map[string]string
	attrs  []graph.Attr // the same values as sorted graph attributes
}

func (m *metaAttrs) lookup(name string) (string, bool) {
	for i := range m.own {
		if m.own[i].Name == name {
			return m.own[i].Value, true
		}
	}
	if m.base == nil {
		return "", false
	}
	v, has := m.base.values[name]
	return v, has
}

func (m *metaAttrs) get(name string) string {
	v, _ := m.lookup(name)
	return v
}

func (m *metaAttrs) set(name, value string) {
	for i := range m.own {
		if m.own[i].Name == name {
			m.own[i].Value = value
			return
		}
	}
	m.own = append(m.own, graph.Attr{Name: name, Value: value})
}

// addFrom copies the attributes of o that are not yet set in m.
func (m *metaAttrs) addFrom(o *metaAttrs) {
	add := func(name, value string) {
		if _, has := m.lookup(name); !has {
			m.set(name, value)
		}
	}
	for _, a := range o.own {
		add(a.Name, a.Value)
	}
	if o.base != nil {
		for _, k := range keysOf(o.base.values) {
			add(k, o.base.values[k])
		}
	}
}

// A metaKey is the cache key for an operation's configured meta-attributes. It contains every input
// of their evaluation. The node field is set only for fence devices.
type metaKey struct {
	xml, op    *etree.Element
	task       string
	intervalMS uint
	node       *node
}

// opMeta returns the configured meta-attributes of an operation.
func (s *scheduler) opMeta(r *rsc, on *node, task string, intervalMS uint, op *etree.Element) *opMeta {
	key := metaKey{xml: r.XML, op: op, task: task, intervalMS: intervalMS}
	if r.Is(status.FenceDevice) {
		key.node = on
	}
	if m := s.metas[key]; m != nil {
		return m
	}
	errorCount := len(s.c.Errors)
	m := &opMeta{values: s.c.OpMeta(r.Resource, on, task, intervalMS, op)}
	var t attrSet
	for _, k := range keysOf(m.values) {
		if !strings.ContainsAny(k, "#:") {
			t.add(metaName(k), m.values[k])
		}
	}
	m.attrs = t.list
	// Cache the meta-attributes only if their evaluation reported no errors. An error message names
	// the resource, so each clone instance must repeat the evaluation to report its own errors.
	if errorCount == len(s.c.Errors) {
		s.metas[key] = m
	}
	return m
}

// attrSet collects the attributes of a graph action, sorted by name.
type attrSet struct{ list []graph.Attr }

func (t *attrSet) at(name string) (int, bool) {
	return slices.BinarySearchFunc(t.list, name, func(a graph.Attr, n string) int { return strings.Compare(a.Name, n) })
}

// add adds an attribute unless it is already present.
func (t *attrSet) add(name, value string) {
	if i, has := t.at(name); !has {
		t.list = slices.Insert(t.list, i, graph.Attr{Name: name, Value: value})
	}
}

// set adds an attribute or replaces its value.
func (t *attrSet) set(name, value string) {
	i, has := t.at(name)
	if !has {
		t.list = slices.Insert(t.list, i, graph.Attr{})
	}
	t.list[i] = graph.Attr{Name: name, Value: value}
}

// addMeta adds meta-attributes with the CRM_meta_ prefix that agents expect.
func (t *attrSet) addMeta(m *metaAttrs) {
	for _, a := range m.own {
		if !strings.ContainsAny(a.Name, "#:") {
			t.add(metaName(a.Name), a.Value)
		}
	}
	if m.base == nil {
		return
	}
	for _, a := range m.base.attrs {
		t.add(a.Name, a.Value)
	}
}

// metaName returns the name that a meta-attribute has in the graph.
func metaName(k string) string {
	switch k { // avoid an allocation for the most common names
	case "op_target_rc":
		return "CRM_meta_op_target_rc"
	case "on_node":
		return "CRM_meta_on_node"
	case "on_node_uuid":
		return "CRM_meta_on_node_uuid"
	}
	return "CRM_meta_" + strings.ReplaceAll(k, "-", "_")
}
