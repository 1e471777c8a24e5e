// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file asks the scheduler which resources a node has to stop.

// UnmanagedOrphans returns the node's orphans that the scheduler would leave running. An orphan is an active
// resource that has been deleted from the configuration. Whether the scheduler stops an orphan depends on
// maintenance mode, on the stop-orphan-resources option and on the resource defaults.
func UnmanagedOrphans(cib *etree.Element, host Node, now time.Time) []string {
	c, err := status.Unpack(buildInput(cib, host, nil), status.Settings{Now: now})
	if err != nil {
		return nil
	}
	var ids []string
	for _, active := range host.Active {
		if r := c.FindResource(active.ID, status.MatchHistory); r != nil && r.Is(status.Removed) && !r.Is(status.Managed) {
			ids = append(ids, active.ID)
		}
	}
	return ids
}

// controlID is the ID of a dummy resource that [NeverProbed] adds to the configuration as a control case. The resource
// has no constraints. If the scheduler plans no probe for it, the scheduler cannot probe any resource on the node.
const controlID = "self-stop-control"

// NeverProbed returns the subset of ids that the scheduler would not probe on a node, even if the node had no operation
// history. If the argument "remote" is empty, the query is about the cluster node "host". Otherwise the query is about
// the named remote node, whose connection resource must be running on "host".
//
// The result is nil if the scheduler fails, or if it cannot probe anything on the node.
func NeverProbed(cib *etree.Element, host Node, remote string, ids []string, now time.Time) []string {
	if len(ids) == 0 {
		return nil
	}
	var guests []Node
	uuid := host.UUID
	if remote != "" {
		guests, uuid = []Node{{UUID: remote, Name: remote}}, remote
	}
	input := buildInput(cib, host, guests)
	// List the dummy resource named by controlID as possibly active, so that the scheduler probes it even if
	// probes are turned off.
	document.Add(child(child(input, "configuration"), "resources"), "primitive",
		"id", controlID, "class", "ocf", "provider", "pacemaker", "type", "Dummy")
	state := document.ChildWith(child(input, "status"), "node_state", "id", uuid)
	document.Set(child(state, "lrm"), activelist.Attr, activelist.Format([]activelist.Entry{{ID: controlID}}))
	g, err := schedule(input, host, now)
	if err != nil {
		return nil
	}
	probed := map[string]bool{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Operation == "monitor" && a.Primitive != nil && a.OnNodeUUID == uuid {
				probed[status.StripInstance(a.Primitive.ID)] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !probed[controlID] || probed[status.StripInstance(id)] })
}

// Prerequisites returns the operation keys of the actions that the node must finish before it can demote or stop
// certain resources. The callback mustStop selects those resources. Only mandatory ordering constraints are
// considered.
func Prerequisites(cib *etree.Element, host Node, mustStop func(id string) bool, now time.Time) map[string]bool {
	input := buildStopInput(cib, host, nil)
	constraints := document.Section(input, "constraints")
	for _, order := range slices.Collect(document.Children(constraints, "rsc_order")) {
		if !isMandatory(order) {
			constraints.RemoveChild(order)
		}
	}
	g, err := schedule(input, host, now)
	if err != nil {
		return nil
	}
	var next []*graph.Synapse
	unvisited := map[int]*graph.Synapse{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			unvisited[a.ID] = s
			if a.Kind == graph.RscOp && a.Primitive != nil && mustStop(a.Primitive.ID) {
				next = append(next, s)
			}
		}
	}
	keys := map[string]bool{}
	for ; len(next) > 0; next = next[1:] {
		for _, a := range next[0].Actions {
			keys[a.OperationKey] = true
		}
		for _, in := range next[0].Inputs {
			if s := unvisited[in.ActionID]; s != nil {
				delete(unvisited, in.ActionID)
				next = append(next, s)
			}
		}
	}
	return keys
}

// isMandatory reports whether an ordering constraint, or one of its resource sets, is mandatory.
func isMandatory(order *etree.Element) bool {
	kind := document.Get(order, "kind")
	return kind == "Mandatory" || kind == "" && document.Get(order, "score") != "0" ||
		document.ChildWith(order, "resource_set", "kind", "Mandatory") != nil
}
