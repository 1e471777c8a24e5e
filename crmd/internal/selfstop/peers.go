// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// The scheduler's input shows only the node that is stopping, so the notification variables in its plan omit the
// instances on other nodes. This file adds those instances. An agent must not conclude that its instance is the last
// one, because it might then mark its data as the newest.

// A peer is a resource that may be active on another node, according to the CIB.
type peer struct {
	id, node string
	promoted bool
}

// findPeers returns the resources that may be active on any node except the given ones.
func findPeers(cib *etree.Element, own []Node) (peers []peer) {
	for state := range document.Children(document.Section(cib, "status"), "node_state") {
		name := document.Get(state, "uname")
		if name == "" || slices.ContainsFunc(own, func(n Node) bool { return n.Name == name }) {
			continue
		}
		for r := range document.All(state, "lrm_resource") {
			if history.MayRun(r) {
				peers = append(peers, peer{id: document.ID(r), node: name, promoted: history.MayBePromoted(history.Last(r))})
			}
		}
	}
	return peers
}

// listPeers adds the peers that belong to an action's clone to the action's notification variables, if it has any.
func listPeers(a *graph.Action, peers []peer) {
	lists := notifyLists{a}
	members := lists.get("active_resource")
	isPromotable := len(lists.get("promoted_resource"))+len(lists.get("unpromoted_resource")) > 0
	members = append(members, lists.get("inactive_resource")...)
	for _, p := range peers {
		isSame := func(id string) bool { return status.StripInstance(id) == status.StripInstance(p.id) }
		if !slices.ContainsFunc(members, isSame) {
			continue
		}
		// The history of an anonymous instance has no instance number, so any unused one will do.
		id, inactive := p.id, lists.get("inactive_resource")
		if at := slices.IndexFunc(inactive, func(unused string) bool { return unused == p.id || status.StripInstance(unused) == p.id }); at >= 0 {
			id = inactive[at]
			lists.set("inactive_resource", slices.Delete(inactive, at, at+1))
		}
		lists.add(id, p.node, "active")
		switch {
		case isPromotable && p.promoted:
			lists.add(id, p.node, "promoted", "master")
		case isPromotable:
			lists.add(id, p.node, "unpromoted", "slave")
		}
	}
}

// notifyLists reads and edits the lists in an action's notification variables.
type notifyLists struct{ action *graph.Action }

const notifyPrefix = "CRM_meta_notify_"

func (l notifyLists) get(name string) []string {
	return strings.Fields(l.action.Attr(notifyPrefix + name))
}

func (l notifyLists) set(name string, list []string) {
	for i, attr := range l.action.Attributes {
		if attr.Name == notifyPrefix+name {
			l.action.Attributes[i].Value = cmp.Or(strings.Join(list, " "), " ") // Agents expect a space for an empty list.
		}
	}
}

// add appends an instance and its node to the lists of the given states, such as "active".
func (l notifyLists) add(id, node string, states ...string) {
	for _, state := range states {
		l.set(state+"_resource", append(l.get(state+"_resource"), id))
		l.set(state+"_uname", append(l.get(state+"_uname"), node))
	}
}
