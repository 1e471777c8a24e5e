// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// The node that holds a connection writes the state of the machine behind it. The DC writes
// what only it knows.

// remoteDown writes that nothing runs on a remote or guest node any more.
func (d *Controller) remoteDown(name string, then func(error)) {
	d.writeStatus("fencing of "+name, view.RemoteState(name, "in_ccm", "false", "absent", "true", "node_fenced", strconv.FormatInt(d.Now.Wall.Unix(), 10)))
	d.deleteOwn(name, view.StatePath(name, "transient_attributes"), nil)
	d.eraseHistory(name, then)
}

// fenceGuests does so for guests whose container was stopped, or whose host was fenced. The
// graph marks that point by a pseudo event, of which the transition engine says nothing.
func (d *Controller) fenceGuests() {
	r := d.te.run
	if r == nil || len(r.guests) == 0 {
		return
	}
	known := map[int]bool{}
	r.guests = slices.DeleteFunc(r.guests, func(a *graph.Action) bool {
		if !r.passed(a.ID, known) {
			return false
		}
		d.Log(step.Info, "a guest node is down", "node", a.OnNode)
		d.remoteDown(a.OnNode, nil)
		return true
	})
}

// passed reports whether an action is done, or a pseudo event all whose inputs are.
func (r *run) passed(id int, known map[int]bool) bool {
	inputs, pseudo := r.inputs[id]
	if !pseudo {
		return r.ledger.State(id) == replan.Done
	}
	if _, seen := known[id]; !seen {
		known[id] = false
		known[id] = !slices.ContainsFunc(inputs, func(in graph.Input) bool { return !r.passed(in.ActionID, known) })
	}
	return known[id]
}

// awaitsFencing reports whether an action would connect a remote node that is being fenced,
// or start something there. The policy engine does not order these, and:
//
//  1. the device cuts the power, and answers late; 2. the machine has booted and runs a
//     resource again; 3. the answer erases its history; 4. the resource starts elsewhere too.
func (d *Controller) awaitsFencing(r *run, a *graph.Action) bool {
	name := a.OnNode
	if a.OfConnection() {
		name = a.Primitive.ID
	} else if a.RouterNode == "" {
		return false
	}
	if a.Operation != "start" && a.Operation != "promote" && a.Operation != "migrate_from" {
		return false
	}
	if d.fences.TakesDown(name) {
		return true
	}
	if _, failed := d.Fences.Pause(d.Now.Mono, "off", name); failed > 0 || !a.OfConnection() {
		return false // a machine that cannot be fenced may come back by itself
	}
	for id, f := range r.actions {
		if f.Kind == graph.CrmEvent && f.Operation == "stonith" && f.OnNode == name && len(f.Downed) > 0 && r.ledger.State(id) < replan.Done {
			return true
		}
	}
	return false
}

// noteMaintenance writes which remote nodes enter or leave maintenance. Until the CIB says
// so, each graph has that event, and whoever waits for an empty one waits for ever.
func (d *Controller) noteMaintenance(g *graph.Graph) {
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			for _, m := range a.MaintenanceNodes {
				d.writeStatus("maintenance of "+m.Node, view.RemoteState(m.Node, "node_in_maintenance", map[bool]string{true: "1", false: "0"}[m.InMaintenance]))
			}
		}
	}
}

// endShutdowns withdraws the requests of remote nodes to shut down whose holder is gone:
// nobody would connect them again. One that still wants to asks the next holder. It reports
// whether there were any.
func (d *Controller) endShutdowns() (found bool) {
	for _, name := range d.Remotes() {
		if d.Seen.Attr(name, "shutdown") != "" && len(d.Holders(name)) == 0 && d.repeats("shutdown of "+name) == 0 {
			d.setAttr(cib.AttrUpdate{Node: name, Name: "shutdown", Delete: true}, nil)
			found = true
		}
	}
	return found
}
