// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// firedFencing reports whether the current transition is waiting for the target to be fenced.
// Unfencing actions are ignored.
func (t *transitions) firedFencing(target string) bool {
	if t.run == nil {
		return false
	}
	for _, f := range t.run.flights {
		if a := f.action; a.Operation == "stonith" && a.Attr("CRM_meta_stonith_action") != "on" && strings.EqualFold(a.OnNode, target) {
			return true
		}
	}
	return false
}

// confirmFencing confirms those fencing actions of the graph that are waiting for the given result.
func (t *transitions) confirmFencing(e fencing.Event, failed bool) {
	for _, id := range t.waitingFenceActions(e) {
		t.confirm(id, failed, false, failed)
	}
}

// confirmFencingLater finds the actions that are currently waiting for the given fencing result, and returns a
// function that confirms them. The function identifies the actions by their transition keys, because a new plan
// might renumber the actions before the function is called.
func (t *transitions) confirmFencingLater(e fencing.Event) func(error) {
	var keys []graph.Key
	for _, id := range t.waitingFenceActions(e) {
		keys = append(keys, t.run.flights[id].key)
	}
	return func(err error) {
		for _, key := range keys {
			t.confirmByKey(key, err)
		}
	}
}

// waitingFenceActions returns the IDs of the running actions that are waiting for the given
// fencing result.
func (t *transitions) waitingFenceActions(e fencing.Event) []int {
	if t.run == nil {
		return nil
	}
	var ids []int
	for id, f := range t.run.flights {
		a := f.action
		if a.Operation == "stonith" && strings.EqualFold(a.OnNode, e.Target) {
			if want := a.Attr("CRM_meta_stonith_action"); want == e.Action || (want != "on" && e.Action != "on") {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// noteUnfenced sets node attributes that record when a node was unfenced and with which device
// parameters. Without these attributes, the scheduler would unfence the node before every start and
// would miss parameter changes.
//
// Once the attributes are written, the method confirms the unfencing action. The order matters: if resources
// started before the attributes were written, a new DC would unfence the node again and restart those resources.
func (t *transitions) noteUnfenced(e fencing.Event) {
	if t.run == nil {
		return
	}
	for _, f := range t.run.flights { // at most one action matches
		if a := f.action; a.Attr("CRM_meta_stonith_action") == "on" && strings.EqualFold(a.OnNode, e.Target) {
			b := &batch{then: t.confirmFencingLater(e)}
			for _, up := range unfencingAttrs(a.OnNode, wire.Unfencing{
				Time:    strconv.FormatInt(t.Now.Wall.Unix(), 10),
				Digests: a.Attr("CRM_meta_digests_all"), SecureDigests: a.Attr("CRM_meta_digests_secure"),
			}) {
				t.writer.setAttr(up, b.add())
			}
		}
	}
}

// mustAwaitFencing reports whether an action would activate a resource on a node that is being fenced, or connect to one. The
// scheduler does not know of such a fencing.
func (t *transitions) mustAwaitFencing(r *run, a *graph.Action) bool {
	if !slices.Contains([]string{"start", "promote", "migrate_to", "migrate_from"}, a.Operation) {
		return false
	}
	if slices.ContainsFunc([]string{a.OnNode, a.Attr("CRM_meta_migrate_target")}, t.fencer.takesDown) {
		return true
	}
	if !a.OfConnection() || a.Operation == "migrate_to" {
		return false
	}
	name := a.Primitive.ID
	if _, failed := t.Fences.Pause(t.Now.Mono, "off", name); failed > 0 || t.fencer.takesDown(name) {
		return t.fencer.takesDown(name) // After a failed fencing, the node may have become reachable again.
	}
	for id, f := range r.actions {
		if f.Kind == graph.CrmEvent && f.Operation == "stonith" && f.OnNode == name && len(f.Downed) > 0 &&
			r.ledger.State(id) < replan.Done {
			return true
		}
	}
	return false
}
