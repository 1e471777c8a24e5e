// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This file holds the saboteur's changes of the status section.

// falsifyStatus replaces the status section through one node's CIB daemon, as any client with write access can.
func (s *saboteur) falsifyStatus() {
	via := s.w.adminNode(Line{}.withArg("via", oneOf(s, "dc", oneOf(s, s.w.nodes...).name)), cibDaemon)
	if via == nil || document.Child(via.cib.core.Root(), "status") == nil {
		return
	}
	status := document.Child(via.cib.core.Root(), "status").Copy()
	for range oneOf(s, 1, 1, 2, 4) {
		states := status.SelectElements("node_state")
		switch {
		case len(s.statuses) > 0 && s.percent(12):
			s.w.logf(via, "saboteur: rolls the status section back")
			status = oneOf(s, s.statuses...).Copy()
		case len(states) == 0 || s.percent(6):
			s.w.logf(via, "saboteur: erases the status section")
			status = etree.NewElement("status")
		default:
			state := oneOf(s, states...)
			s.w.logf(via, "saboteur: %s of %s", s.falsifyNode(state, oneOf(s, states...)), document.Get(state, "uname"))
		}
	}
	s.w.submit(via.cib, cib.Request{Op: cib.OpReplace, Section: "status", Data: document.Format(status)}, func() {})
}

// falsifyNode changes a node_state element, and says what it did. It may copy from the other element.
func (s *saboteur) falsifyNode(state, other *etree.Element) string {
	switch s.below(10) {
	case 0:
		state.Parent().RemoveChild(state)
		return "erases the entry"
	case 1, 2:
		tag := s.word("lrm lrm lrm_resource lrm_resource lrm_rsc_op transient_attributes")
		for _, e := range slices.Collect(document.All(state, tag)) {
			if s.percent(70) {
				e.Parent().RemoveChild(e)
			}
		}
		return "erases " + tag
	case 3:
		if len(s.statuses) > 0 {
			other = document.ChildWith(oneOf(s, s.statuses...), "node_state", "id", document.ID(state))
		}
		replaceHistory(state, other)
		return "rolls back the history"
	case 4:
		replaceHistory(state, other)
		return "copies another node's history over that"
	case 5, 6:
		return s.forgeResults(state)
	case 7, 8:
		pairs := oneOf(s, forgedStates...)
		for pair := range strings.FieldsSeq(pairs) {
			name, value, _ := strings.Cut(pair, "=")
			state.CreateAttr(name, value)
		}
		return "forges " + pairs
	}
	return s.forgeAttribute(state)
}

// forgedStates lists attributes of node_state that make a node look stopped, fenced, lost, pending or online.
var forgedStates = []string{
	"in_ccm=false crmd=offline join=down expected=down",
	"in_ccm=false crmd=offline join=down expected=down node_fenced=1767323046",
	"in_ccm=false crmd=offline join=down expected=member",
	"in_ccm=true crmd=offline join=pending",
	"in_ccm=true crmd=online join=member expected=member node_fenced=0",
}

// replaceHistory gives a node a copy of the history in another node_state element, which may be nil.
func replaceHistory(state, from *etree.Element) {
	old, history := document.Child(state, "lrm"), document.Child(from, "lrm")
	if old != nil {
		state.RemoveChild(old)
	}
	if history != nil {
		history = history.Copy()
		history.CreateAttr("id", document.ID(state))
		for op := range document.All(history, "lrm_rsc_op") {
			op.CreateAttr("on_node", document.Get(state, "uname"))
		}
		state.AddChild(history)
	}
}

// forgeResults reduces the histories of some resources to one invented result.
func (s *saboteur) forgeResults(state *etree.Element) string {
	operation, code, _ := strings.Cut(s.word("stop:0 stop:0 stop:1 monitor:7 monitor:7 start:0 demote:0 promote:0"), ":")
	for _, history := range slices.Collect(document.All(state, "lrm_resource")) {
		records := history.SelectElements("lrm_rsc_op")
		if len(records) == 0 || s.percent(30) {
			continue
		}
		for _, record := range records[1:] {
			history.RemoveChild(record)
		}
		id, record := document.ID(history), records[0]
		for _, a := range []Arg{
			{"id", id + "_last_0"},
			{"operation", operation},
			{"operation_key", id + "_" + operation + "_0"},
			{"interval", "0"},
			{"op-status", "0"},
			{"rc-code", code},
			{"transition-magic", "0:" + code + ";" + document.Get(record, "transition-key")},
		} {
			record.CreateAttr(a.Name, a.Value)
		}
	}
	return fmt.Sprintf("forges %s with exit code %s in the history", operation, code)
}

// forgeAttribute sets a transient attribute that the cluster acts on.
func (s *saboteur) forgeAttribute(state *etree.Element) string {
	choices := []Arg{{"shutdown", "1767323046"}, {"terminate", "true"}, {"standby", "true"}, {"#node-unfenced", s.word("0 1767323046")}}
	for _, r := range s.w.cfg.resources {
		choices = append(choices, Arg{"master-" + r.id(), "INFINITY"}, Arg{"fail-count-" + r.id() + "#start_0", "INFINITY"})
	}
	a, id := oneOf(s, choices...), document.ID(state)
	child := func(parent *etree.Element, tag, key, value string) *etree.Element {
		e := document.ChildWith(parent, tag, key, value)
		if e == nil {
			e = parent.CreateElement(tag)
			e.CreateAttr(key, value)
		}
		return e
	}
	pair := child(child(child(state, "transient_attributes", "id", id), "instance_attributes", "id", "status-"+id), "nvpair", "name", a.Name)
	pair.CreateAttr("id", "status-"+id+"-"+strings.ReplaceAll(a.Name, "#", "."))
	pair.CreateAttr("value", a.Value)
	return "forges the attribute " + a.Name
}
