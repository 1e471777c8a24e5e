// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// A run is one transition being carried out. A new one may begin while actions of
// it are under way: the new one goes on from them (see package replan).
type run struct {
	id      int
	source  string // file of the input that it was computed from
	began   time.Duration
	ledger  *replan.Ledger
	actions map[int]*graph.Action
	prio    map[int]int
	flights map[int]*flight
	results map[int]event
	inputs  map[int][]graph.Input // of pseudo events
	guests  []*graph.Action       // pseudo events that fence a guest node, and were not reached yet
	aborted string
	leaves  bool // this node itself leaves when the graph is done
	lost    bool // the transition engine went away: nothing is fired any more
}

// A flight is an action that was fired and has no result.
type flight struct {
	action *graph.Action
	key    graph.Key
	began  time.Duration
}

// find returns the action of the present run that a transition key names, also
// where an earlier run fired it.
func (d *Controller) find(key graph.Key) (r *run, id int) {
	if r = d.te.run; r == nil || key.UUID != d.te.uuid {
		return nil, 0
	}
	id, ok := r.ledger.Find(key)
	if !ok {
		return nil, 0
	}
	return r, id
}

// confirm reports an action's result to the transition engine.
func (d *Controller) confirm(id int, failed, canFail, quiet bool) {
	r := d.te.run
	if r == nil || r.ledger.State(id) >= replan.Done {
		return
	}
	delete(r.flights, id)
	if r.ledger.Ended(id, failed && !canFail) {
		d.want("what was under way has ended")
	}
	if !r.lost {
		d.Emit(step.Confirm{Confirm: transition.Confirm{ActionID: id, Failed: failed, CanFail: canFail, Quiet: quiet}})
	}
}

// confirmIn confirms the action of a transition key, which may have another id by now.
func (d *Controller) confirmIn(key graph.Key, err error) {
	if r, id := d.find(key); r != nil {
		d.confirm(id, err != nil, false, err != nil)
	}
}
