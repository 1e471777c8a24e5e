// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package graph

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// ErrBadGraph is returned for input that is not a valid transition graph.
var ErrBadGraph = errors.New("graph: not a transition graph")

// These constants limit the graphs that Parse accepts.
const (
	MaxSize    = 256 << 20 // bytes
	MaxActions = 1 << 20   // total number of XML elements
	maxDepth   = 16
)

// Marshal returns the graph in Pacemaker's XML format.
func Marshal(g *Graph) []byte {
	var w writer
	w.open(0, "transition_graph", g.Attributes, len(g.Synapses) == 0)
	for _, s := range g.Synapses {
		w.synapse(s)
	}
	if len(g.Synapses) > 0 {
		w.close(0, "transition_graph")
	}
	return w.Bytes()
}

type writer struct{ bytes.Buffer }

func (w *writer) open(depth int, tag string, attrs []Attr, empty bool) {
	w.WriteString(indent[:2*depth])
	w.WriteByte('<')
	w.WriteString(tag)
	for _, a := range attrs {
		w.WriteByte(' ')
		w.WriteString(a.Name)
		w.WriteString("=\"")
		w.escape(a.Value)
		w.WriteByte('"')
	}
	if empty {
		w.WriteByte('/')
	}
	w.WriteString(">\n")
}

func (w *writer) close(depth int, tag string) {
	w.WriteString(indent[:2*depth])
	w.WriteString("</")
	w.WriteString(tag)
	w.WriteString(">\n")
}

// indent has enough spaces to indent the most deeply nested element.
const indent = "          "

var escapes = map[rune]string{
	'<':  "&lt;",
	'>':  "&gt;",
	'&':  "&amp;",
	'"':  "&quot;",
	'\t': "&#9;",
	'\n': "&#10;",
	'\r': "&#13;",
}

// needsNoEscaping reports whether a string can be written without escaping.
func needsNoEscaping(s string) bool {
	for i := range len(s) {
		switch c := s[i]; {
		case c < ' ', c >= utf8.RuneSelf, c == '<', c == '>', c == '&', c == '"':
			return false
		}
	}
	return true
}

func (w *writer) escape(s string) {
	if needsNoEscaping(s) {
		w.WriteString(s)
		return
	}
	for _, r := range s {
		if e, ok := escapes[r]; ok {
			w.WriteString(e)
		} else if r >= ' ' && r != '\uFFFE' && r != '\uFFFF' {
			w.WriteRune(r)
		} else {
			w.WriteRune('\uFFFD')
		}
	}
}

func (w *writer) synapse(s *Synapse) {
	attrs := []Attr{{"id", strconv.Itoa(s.ID)}}
	if s.Priority > 0 {
		attrs = append(attrs, Attr{"priority", strconv.Itoa(s.Priority)})
	}
	w.open(1, "synapse", attrs, false)
	w.open(2, "action_set", nil, len(s.Actions) == 0)
	for _, a := range s.Actions {
		w.action(a)
	}
	if len(s.Actions) > 0 {
		w.close(2, "action_set")
	}
	w.open(2, "inputs", nil, len(s.Inputs) == 0)
	for _, in := range s.Inputs {
		w.open(3, "trigger", nil, false)
		w.open(
			4,
			string(in.Kind),
			commonAttrs(in.ActionID, "", in.Operation, in.OperationKey, in.InternalKey, in.OnNode, in.OnNodeUUID,
				in.RouterNode, ""),
			true,
		)
		w.close(3, "trigger")
	}
	if len(s.Inputs) > 0 {
		w.close(2, "inputs")
	}
	w.close(1, "synapse")
}

// commonAttrs returns the XML attributes that actions and inputs have in common.
func commonAttrs(id int, mode, op, key, internal, node, uuid, router, lock string) []Attr {
	var out []Attr
	for _, a := range []Attr{
		{"mode", mode},
		{"id", strconv.Itoa(id)},
		{"operation", op},
		{"operation_key", key},
		{"internal_operation_key", internal},
		{"on_node", node},
		{"on_node_uuid", uuid},
		{"router_node", router},
		{"shutdown-lock", lock},
	} {
		if a.Value != "" {
			out = append(out, a)
		}
	}
	return out
}

func (w *writer) action(a *Action) {
	attrs := commonAttrs(a.ID, a.Mode, a.Operation, a.OperationKey, a.InternalKey, a.OnNode, a.OnNodeUUID, a.RouterNode,
		a.ShutdownLock)
	w.open(3, string(a.Kind), attrs, false)
	if p := a.Primitive; p != nil {
		var pa []Attr
		for _, x := range []Attr{{"id", p.ID}, {"long-id", p.LongID}, {"class", p.Class}, {"provider", p.Provider}, {"type", p.Type}} {
			if x.Value != "" {
				pa = append(pa, x)
			}
		}
		w.open(4, "primitive", pa, true)
	}
	w.open(4, "attributes", a.Attributes, len(a.Params) == 0)
	for _, p := range a.Params {
		w.open(5, "param", []Attr{{"name", p.Name}, {"value", p.Value}}, true)
	}
	if len(a.Params) > 0 {
		w.close(4, "attributes")
	}
	if len(a.Downed) > 0 {
		w.open(4, "downed", nil, false)
		for _, d := range a.Downed {
			w.open(5, "node", []Attr{{"id", d.Node}}, true)
		}
		w.close(4, "downed")
	}
	if len(a.MaintenanceNodes) > 0 {
		w.open(4, "maintenance", nil, false)
		for _, m := range a.MaintenanceNodes {
			in := "0"
			if m.InMaintenance {
				in = "1"
			}
			w.open(5, "node", []Attr{{"id", m.Node}, {"node_in_maintenance", in}}, true)
		}
		w.close(4, "maintenance")
	}
	w.close(3, string(a.Kind))
}

// Parse parses a graph that was written by Marshal or by Pacemaker.
func Parse(text []byte) (*Graph, error) {
	// Parameters become attributes, so the CIB's limits on attributes and names do not apply.
	root, err := document.ParseString(string(text), document.Limits{
		Size: MaxSize, Depth: maxDepth, Elements: MaxActions, Attrs: MaxActions, Name: MaxSize, Value: MaxSize,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadGraph, err)
	}
	if root.Tag != "transition_graph" {
		return nil, fmt.Errorf("the root element is <%s>: %w", root.Tag, ErrBadGraph)
	}
	g := &Graph{Attributes: attrList(root)}
	for e := range document.Children(root, "synapse") {
		s, err := parseSynapse(e)
		if err != nil {
			return nil, err
		}
		g.Synapses = append(g.Synapses, s)
	}
	return g, nil
}

func parseSynapse(e *etree.Element) (*Synapse, error) {
	id, err1 := number(document.ID(e))
	priority, err2 := number(cmp.Or(document.Get(e, "priority"), "0"))
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	s := &Synapse{ID: id, Priority: priority}
	for c := range document.Children(document.Child(e, "action_set"), "") {
		a, err := parseAction(c)
		if err != nil {
			return nil, err
		}
		s.Actions = append(s.Actions, a)
	}
	for trigger := range document.Children(document.Child(e, "inputs"), "trigger") {
		for c := range document.Children(trigger, "") {
			a, err := parseAction(c)
			if err != nil {
				return nil, err
			}
			s.Inputs = append(s.Inputs, Input{
				ActionID:     a.ID,
				Kind:         a.Kind,
				Operation:    a.Operation,
				OperationKey: a.OperationKey,
				InternalKey:  a.InternalKey,
				OnNode:       a.OnNode,
				OnNodeUUID:   a.OnNodeUUID,
				RouterNode:   a.RouterNode,
			})
		}
	}
	return s, nil
}

func parseAction(e *etree.Element) (*Action, error) {
	kind := Kind(e.Tag)
	if kind != RscOp && kind != CrmEvent && kind != PseudoEvent {
		return nil, fmt.Errorf("unknown kind of action <%s>: %w", e.Tag, ErrBadGraph)
	}
	id, err := number(document.ID(e))
	if err != nil {
		return nil, err
	}
	a := &Action{
		Kind:         kind,
		ID:           id,
		Operation:    document.Get(e, "operation"),
		OperationKey: document.Get(e, "operation_key"),
		InternalKey:  document.Get(e, "internal_operation_key"),
		OnNode:       document.Get(e, "on_node"),
		OnNodeUUID:   document.Get(e, "on_node_uuid"),
		RouterNode:   document.Get(e, "router_node"),
		Mode:         document.Get(e, "mode"),
		ShutdownLock: document.Get(e, "shutdown-lock"),
	}
	a.parseDetails(e)
	return a, nil
}

// parseDetails reads the children of an action's element.
func (a *Action) parseDetails(e *etree.Element) {
	if p := document.Child(e, "primitive"); p != nil {
		a.Primitive = &Primitive{
			ID:       document.ID(p),
			LongID:   document.Get(p, "long-id"),
			Class:    document.Get(p, "class"),
			Provider: document.Get(p, "provider"),
			Type:     document.Get(p, "type"),
		}
	}
	if attrs := document.Child(e, "attributes"); attrs != nil {
		a.Attributes = attrList(attrs)
		for p := range document.Children(attrs, "param") {
			a.Params = append(a.Params, Attr{document.Get(p, "name"), document.Get(p, "value")})
		}
	}
	for n := range document.Children(document.Child(e, "downed"), "") {
		a.Downed = append(a.Downed, Downed{Node: document.ID(n)})
	}
	for n := range document.Children(document.Child(e, "maintenance"), "") {
		node := MaintenanceNode{document.ID(n), document.Get(n, "node_in_maintenance") == "1"}
		a.Maintenance = append(a.Maintenance, node.Node)
		a.MaintenanceNodes = append(a.MaintenanceNodes, node)
	}
}

func number(s string) (int, error) {
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%q is not a number: %w", s, ErrBadGraph)
	}
	return int(n), nil
}

func attrList(e *etree.Element) []Attr {
	out := make([]Attr, 0, len(e.Attr))
	for _, a := range e.Attr {
		if a.Space == "" { // a name with a namespace prefix is not a parameter
			out = append(out, Attr{a.Key, a.Value})
		}
	}
	return out
}
