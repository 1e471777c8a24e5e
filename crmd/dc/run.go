// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// begin carries a graph out. Beside is the run that went on while the graph was
// computed, nil where there was none.
func (d *Controller) begin(g *graph.Graph, reply pengine.Reply, beside *run) {
	t := &d.te
	if t.uuid == "" {
		t.uuid = d.Cfg.NewID()
	}
	id, err := strconv.Atoi(g.Attr("transition_id"))
	if err != nil || id <= t.last {
		id = t.last + 1
	}
	source := cmp.Or(reply.InputFile, "an input that is not kept")
	r := &run{id: id, source: source, began: d.Now.Mono, flights: map[int]*flight{}, results: map[int]event{}}
	opts := transition.Options{
		BatchLimit: batchLimit(g), NodeLimit: d.nodeLimit(), MigrationLimit: d.Options.Int("migration-limit"),
	}
	beside = d.inherit(beside)
	if beside == nil {
		r.ledger = replan.NewLedger(g)
	} else {
		g, opts.Running = d.goOn(r, beside, g)
	}
	r.index(g)
	t.last, t.run = id, r
	d.noteMaintenance(g)
	d.Input(fsa.InPESuccess, "a graph was computed")
	d.Log(step.Info, fmt.Sprintf("Processing graph %d derived from %s", id, source),
		"actions", len(r.actions), "synapses", len(g.Synapses), "under_way", len(opts.Running))
	d.Emit(step.Begin{Graph: g, Opts: opts})
}

// goOn has r continue what the run beside its computation has under way.
func (d *Controller) goOn(r, beside *run, g *graph.Graph) (*graph.Graph, []transition.Running) {
	plan := beside.ledger.Next(d.Root, g)
	r.ledger = plan.Ledger
	if plan.Again {
		d.want("a result came in while the plan was made")
	}
	if len(plan.Held) > 0 {
		d.Log(step.Info, "what is under way is awaited first", "resources", plan.Held)
	}
	var running []transition.Running
	for _, m := range plan.Running {
		f := beside.flights[m.Former]
		r.flights[m.ID] = f
		running = append(running, transition.Running{ActionID: m.ID, For: d.Now.Mono - max(f.began, f.extended)})
	}
	return plan.Graph, running
}

func (r *run) index(g *graph.Graph) {
	r.actions, r.prio, r.inputs = map[int]*graph.Action{}, map[int]int{}, map[int][]graph.Input{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			r.actions[a.ID], r.prio[a.ID] = a, s.Priority
			if a.Kind == graph.PseudoEvent {
				r.inputs[a.ID] = s.Inputs
				if a.Operation == "stonith" {
					r.guests = append(r.guests, a)
				}
			}
		}
	}
}

func batchLimit(g *graph.Graph) int {
	n, err := strconv.Atoi(g.Attr("batch-limit"))
	if err != nil || n < 0 {
		return 0
	}
	return n
}

func (d *Controller) nodeLimit() int {
	if n := d.Options.Int("node-action-limit"); n > 0 {
		return n
	}
	return defaultNodeLimit
}

// defaultNodeLimit is the same for all nodes. Each executor bounds what runs by its own processors.
const defaultNodeLimit = 8

// Step takes in a step of the transition engine.
func (d *Controller) Step(s transition.Step) {
	r := d.te.run
	if r == nil || r.lost {
		return
	}
	switch s := s.(type) {
	case *transition.Fire:
		if r.aborted != "" && r.prio[s.Action.ID] < transition.Infinity {
			// It crossed the abort: nothing new starts, least of all after quorum is
			// lost.
			d.confirm(s.Action.ID, true, true, true)
			return
		}
		d.fire(r, s.Action)
	case *transition.Timeout:
		d.timedOut(r, s.Action)
	case *transition.Done:
		d.runDone(r, *s)
	}
}

// TransitionLost handles a transition engine that went away, or refused. The next
// transition goes on from what is under way.
func (d *Controller) TransitionLost(err error) {
	r := d.te.run
	if r == nil {
		return
	}
	d.Log(step.Error, "transition engine lost", "error", err.Error(), "in_flight", len(r.flights))
	r.lost = true
	wait := max(runRetry, min(d.repeats("transition engine"), computeRetry))
	if errors.Is(err, transition.ErrInvalid) {
		wait = computeRetry
	}
	d.te.notBefore = d.Now.Mono + wait
	d.want("the transition engine was lost")
}

func (d *Controller) runDone(r *run, done transition.Done) {
	level := step.Info
	if done.Status == "Terminated" {
		level = step.Warn
	}
	d.Log(level, fmt.Sprintf("Transition %d (Complete=%d, Pending=%d, Fired=%d, Skipped=%d, Incomplete=%d, Source=%s): %s",
		r.id, done.Completed, done.Pending, done.Fired, done.Skipped, done.Incomplete, r.source, done.Status), "why", done.Why)
	d.Emit(step.RunEnded{Done: done, Took: d.Now.Mono - r.began})
	d.te.run, d.reading = nil, nil
	if done.Follow == transition.FollowRestart && d.te.deferred == 0 {
		d.want(done.Why)
	}
	if r.leaves && !d.te.wanted {
		d.Log(step.Info, "everything here is stopped, and this node is the dc: it leaves last")
		d.released = true
		d.Send(&wire.Message{Shutdown: &wire.Shutdown{To: d.Cfg.Self}})
		return
	}
	if !d.te.wanted && d.te.computing == 0 {
		d.Input(fsa.InTESuccess, "the transition is done")
		d.armRecheck()
	}
}

// failNode fails what is in flight or still to be done on a node that is gone,
// save its fencing. A shutdown that was asked for is hereby done.
func (d *Controller) failNode(n *peer.Node) {
	r := d.te.run
	if r == nil {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(r.actions)) {
		a := r.actions[id]
		if a.Kind == graph.PseudoEvent || a.Operation == "stonith" || d.nodeOf(a) != n {
			continue
		}
		switch inFlight := r.flights[id] != nil; {
		case inFlight && a.Operation == "do_shutdown":
			d.confirm(id, false, false, false)
		case inFlight:
			d.Log(step.Warn, "action was in flight on a node that is gone", "key", a.OperationKey, "node", n.Name)
			d.confirm(id, true, false, true)
		default:
			d.confirm(id, true, false, true)
		}
	}
}
