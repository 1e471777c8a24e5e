// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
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
