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

// startTransition starts to execute a transition graph. If an earlier transition was still
// executing while the graph was computed, the caller passes it as the last argument. Otherwise that
// argument is nil.
func (t *transitions) startTransition(g *graph.Graph, reply pengine.Reply, previous *run) {
	if t.uuid == "" {
		t.uuid = t.Cfg.NewID()
	}
	id, err := strconv.Atoi(g.Attr("transition_id"))
	if err != nil || id <= t.last {
		id = t.last + 1
	}
	source := cmp.Or(reply.InputFile, "an input that was not saved")
	r := &run{id: id, source: source, began: t.Now.Mono, flights: map[int]*runningAction{}, results: map[int]event{}}
	opts := transition.Options{
		BatchLimit: batchLimit(g), NodeLimit: t.nodeLimit(), MigrationLimit: t.Options.Int("migration-limit"),
	}
	t.fencer.notePlan(g)
	t.claims.notePlan()
	t.starts = plannedStartsOf(g)
	replan.ShutDownAfterProbes(g)
	previous = t.adoptPendingOps(previous)
	if previous == nil {
		r.ledger = replan.NewLedger(g)
	} else {
		g, opts.Running = t.continueRun(r, previous, g)
	}
	r.index(g)
	if previous != nil {
		// The new graph repeats the fencing of these guests, but they may be running again by now.
		r.guests = slices.DeleteFunc(r.guests, func(a *graph.Action) bool { return slices.Contains(previous.unseenDown, a.OnNode) })
	}
	t.last, t.run, t.outdated = id, r, min(t.outdated, id)
	t.noteMaintenance(g)
	t.Input(fsa.InPESuccess, "a graph was computed")
	t.Log(step.Info, fmt.Sprintf("Processing graph %d derived from %s", id, source),
		"actions", len(r.actions), "synapses", len(g.Synapses), "under_way", len(opts.Running))
	t.Emit(step.Begin{Graph: g, Opts: opts})
}

// continueRun makes the new transition r take over the unfinished actions of the previous
// transition.
func (t *transitions) continueRun(r, previous *run, g *graph.Graph) (*graph.Graph, []transition.Running) {
	plan := previous.ledger.Next(t.Root, g)
	r.ledger = plan.Ledger
	if plan.Again {
		t.schedule("a result arrived during the scheduler run")
	}
	if previous.leaves && !t.shutsDownSelf(plan.Graph) {
		// The DC exits at the end of a transition that contains its own shutdown action. Here the previous transition
		// completed the shutdown action, but was replaced by a new transition before it ended. The new graph omits
		// completed actions, so the DC would never exit. Request another scheduler run, which plans the shutdown again.
		t.schedule("the DC is shutting down, but the new transition does not include its shutdown")
	}
	if len(plan.Held) > 0 {
		t.Log(step.Info, "postponing new actions for some resources until their running actions have finished",
			"resources", plan.Held)
	}
	var running []transition.Running
	for _, m := range plan.Running {
		f := previous.flights[m.Former]
		r.flights[m.ID] = f
		running = append(running, transition.Running{ActionID: m.ID, For: t.Now.Mono - max(f.began, f.timerResetAt)})
	}
	return plan.Graph, running
}

// shutsDownSelf reports whether a graph contains the shutdown of this node.
func (t *transitions) shutsDownSelf(g *graph.Graph) bool {
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Operation == "do_shutdown" && a.OnNodeUUID == t.UUID() {
				return true
			}
		}
	}
	return false
}

func (r *run) index(g *graph.Graph) {
	r.actions, r.prio, r.prerequisites = map[int]*graph.Action{}, map[int]int{}, map[int][]graph.Input{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			r.actions[a.ID], r.prio[a.ID], r.prerequisites[a.ID] = a, s.Priority, s.Inputs
			if a.Kind == graph.PseudoEvent && a.Operation == "stonith" {
				r.guests = append(r.guests, a)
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

func (t *transitions) nodeLimit() int {
	if n := t.Options.Int("node-action-limit"); n > 0 {
		return n
	}
	return defaultNodeLimit
}

// defaultNodeLimit is the number of actions that the DC runs at once on each node if node-action-limit is not set. Each
// executor also limits its own load according to its number of processors.
const defaultNodeLimit = 8

// onStep handles a progress report from the transition engine, such as a request to run an
// action.
func (t *transitions) onStep(s transition.Step) {
	r := t.run
	if r == nil || r.lost {
		return
	}
	switch s := s.(type) {
	case *transition.Fire:
		if r.aborted != "" && r.prio[s.Action.ID] < transition.Infinity {
			// The transition engine requested this action before it learned that the transition was
			// aborted. The action must not start, because the abort may be due to a loss of quorum.
			t.confirm(s.Action.ID, true, true, true)
			return
		}
		t.executeAction(r, s.Action)
	case *transition.Timeout:
		t.onActionTimeout(r, s.Action)
	case *transition.Done:
		t.onTransitionDone(r, *s)
	}
}

// onEngineLost handles a transition engine that has exited or has refused a graph. The next
// transition takes over the actions in flight.
func (t *transitions) onEngineLost(err error) {
	r := t.run
	if r == nil {
		return
	}
	t.Log(step.Error, "lost the connection to the transition engine", "error", err.Error(), "in_flight", len(r.flights))
	r.lost = true
	wait := max(runRetry, min(t.backoff.next("transition engine", t.Now.Mono), computeRetry))
	if errors.Is(err, transition.ErrInvalid) {
		wait = computeRetry
	}
	t.notBefore = t.Now.Mono + wait
	t.schedule("the transition engine was lost")
}

func (t *transitions) onTransitionDone(r *run, done transition.Done) {
	level := step.Info
	if done.Status == "Terminated" {
		level = step.Warn
		t.terminated++
	} else {
		t.terminated = 0
	}
	t.Log(level, fmt.Sprintf("Transition %d (Complete=%d, Pending=%d, Fired=%d, Skipped=%d, Incomplete=%d, Source=%s): %s",
		r.id, done.Completed, done.Pending, done.Fired, done.Skipped, done.Incomplete, r.source, done.Status), "why", done.Why)
	t.Emit(step.RunEnded{Done: done, Took: t.Now.Mono - r.began})
	t.run = nil
	t.unpacked.drop()
	t.reprobes.store()
	if done.Follow == transition.FollowRestart && t.deferred == 0 {
		t.schedule(done.Why)
	}
	if !r.leaves {
		if t.followUpAt == 0 {
			clear(t.followUps)
		}
		t.scheduleFollowUp()
		t.scheduleAfterFencing()
	}
	if r.leaves && (!t.pending || slices.ContainsFunc(t.Peers.All(), t.cannotAct)) {
		t.releaseSelf()
		return
	}
	if !t.pending && t.computing == 0 {
		t.Input(fsa.InTESuccess, "the transition is done")
		t.setRecheckTimer()
	}
}

// releaseSelf sends the shutdown message to the DC's own node. Call it only after a transition has reached the
// shutdown action of that node.
func (t *transitions) releaseSelf() {
	t.Log(step.Info, "nothing is left to do on this node; the DC now shuts itself down")
	t.released = true
	t.Send(&wire.Message{Shutdown: &wire.Shutdown{To: t.Cfg.Self}})
}

// cannotAct reports whether the member n is unable to complete actions because its executor or
// CIB daemon is unusable. The result is always false for the DC's own node.
//
// A DC that is shutting down does not wait for the actions of such a member, and leaves them to the next DC. Waiting
// could block the shutdown forever, because in maintenance mode the member's outage can last indefinitely.
func (t *transitions) cannotAct(n *peer.Node) bool {
	return n != nil && n.ID != t.Cfg.Self && n.Online() && n.VitalOutage
}

// releaseSelfIfStalled lets the DC's own node exit if its shutdown is waiting only for actions on members whose
// executor or CIB daemon is unusable.
func (t *transitions) releaseSelfIfStalled() {
	r := t.run
	if r == nil || !r.leaves || t.released || len(r.flights) == 0 {
		return
	}
	for _, f := range r.flights { // any order
		if f.action.Operation == "stonith" || !t.cannotAct(nodeOf(t.Cluster, f.action)) {
			return
		}
	}
	t.releaseSelf()
}

// failActionsOn fails all unfinished actions on a node that has left the cluster. There are two exceptions: an
// action that fences the node continues, and a shutdown action in flight is confirmed as successful.
func (t *transitions) failActionsOn(n *peer.Node) {
	r := t.run
	if r == nil {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(r.actions)) {
		a := r.actions[id]
		if a.Kind == graph.PseudoEvent || a.Operation == "stonith" || nodeOf(t.Cluster, a) != n {
			continue
		}
		switch inFlight := r.flights[id] != nil; {
		case inFlight && a.Operation == "do_shutdown":
			t.confirm(id, false, false, false)
		case inFlight:
			t.Log(step.Warn, "a node left the cluster while it was running an action", "key", a.OperationKey, "node", n.Name)

			t.confirm(id, true, false, true)
		default:
			t.confirm(id, true, false, true)
		}
	}
}
