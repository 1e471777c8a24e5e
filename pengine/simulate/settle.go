// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"strconv"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// maxTransitions limits the number of transitions that Settle simulates. Remote nodes and bundles need three.
const maxTransitions = 6

// Settle simulates transitions until the cluster has nothing left to do, assuming that every action succeeds. It
// modifies in.CIB in place.
//
// Settle passes each of the scheduler's results to visit before it executes the result's graph. The function visit
// may remove synapses from the graph to simulate actions that never complete.
func Settle(in sched.Input, visit func(*sched.Result)) error {
	for range maxTransitions {
		r, err := sched.Schedule(in)
		if err != nil {
			return err
		}
		visit(r)
		version := document.Get(in.CIB, "num_updates")
		run := &Run{CIB: in.CIB, Graph: r.Graph, Cluster: r.Cluster, Now: in.Now}
		run.Execute()
		run.recordUnfencing()
		if document.Get(in.CIB, "num_updates") == version {
			break
		}
	}
	return nil
}

// recordUnfencing sets the node attributes with which the DC records that it has unfenced a node. Without them, the
// next transition would unfence the node again and restart its resources. Execute does not set them, because
// Pacemaker's crm_simulate does not.
func (r *Run) recordUnfencing() {
	for _, s := range r.Graph.Synapses {
		for _, a := range s.Actions {
			if a.Kind != graph.CrmEvent || a.Attr("CRM_meta_stonith_action") != "on" || !r.confirmed[a.ID] {
				continue
			}
			state := r.history.node(a.OnNode, "").state
			setAttr(state, "#node-unfenced", strconv.FormatInt(r.Now.Unix(), 10))
			setAttr(state, "#digests-all", a.Attr("CRM_meta_digests_all"))
			setAttr(state, "#digests-secure", a.Attr("CRM_meta_digests_secure"))
		}
	}
}
