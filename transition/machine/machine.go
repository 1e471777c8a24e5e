// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// MaxActions is the maximum number of actions in a graph.
const MaxActions = 1 << 20

// Output lists the work for the caller after the machine has handled an event. The caller first
// executes the actions in the Fire field, and then handles the timed-out actions in the Timeouts
// field. If the Done field is set, the transition has ended.
type Output struct {
	Fire     []*graph.Action
	Timeouts []*graph.Action
	Done     *transition.Done
}

type synState uint8

const (
	synWaiting synState = iota // not fired yet
	synFired                   // in flight
	synDone                    // all of its actions have completed
	synBlocked                 // one of its actions can never run
)

type synapse struct {
	src     *graph.Synapse
	order   int
	group   limitGroup
	waiting int // number of inputs that have not completed
	open    int // number of its own actions that have not completed
	state   synState
	// afterFailure is set if one of the synapse's inputs has failed, directly or indirectly. An input has failed
	// indirectly if it belongs to another synapse that has afterFailure set. This can happen because a synapse with
	// infinite priority fires even after its own inputs have failed.
	afterFailure bool
}

type action struct {
	src      *graph.Action
	syn      *synapse
	fired    bool
	done     bool
	failed   bool
	early    bool          // the action has a start delay, so it counted as complete before its result arrived
	deadline time.Duration // 0 if the action has no timeout
}

// A Machine holds the execution state of one graph.
type Machine struct {
	opts       transition.Options
	delay      time.Duration // cluster-delay, added to each action's timeout
	synapses   []*synapse
	actions    map[int]*action
	dependents map[int][]*synapse // by ID of the input action
	ready      readyQueue
	inFlight   map[*action]bool // actions that were fired and have not completed
	load       nodeLoad
	pending    int
	done       int
	fired      int // total number of synapses fired

	abortPriority int
	follow        transition.Completion
	why           string
	outcome       *transition.Done
}

// New creates a machine for a graph. It returns an error if the graph has duplicate action IDs or
// too many actions.
//
// An input may refer to an action that is not in the graph. The scheduler produces such inputs when
// a resource cannot start. The synapse then never fires, but the rest of the graph runs.
func New(g *graph.Graph, opts transition.Options) (*Machine, error) {
	m := &Machine{
		opts:       opts,
		delay:      clusterDelay(g),
		actions:    map[int]*action{},
		dependents: map[int][]*synapse{},
		load:       newLoad(opts),
		ready:      readyQueue{},
		inFlight:   map[*action]bool{},
	}
	for i, s := range g.Synapses {
		syn := &synapse{src: s, order: i, open: len(s.Actions), group: limitGroupOf(s, i)}
		m.synapses = append(m.synapses, syn)
		for _, a := range s.Actions {
			if _, twice := m.actions[a.ID]; twice {
				return nil, fmt.Errorf("%w: action ID %d occurs twice in the graph", transition.ErrInvalid, a.ID)
			}
			if len(m.actions) >= MaxActions {
				return nil, fmt.Errorf("%w: the graph has more than %d actions", transition.ErrInvalid, MaxActions)
			}
			m.actions[a.ID] = &action{src: a, syn: syn}
		}
	}
	for _, syn := range m.synapses {
		m.link(syn)
	}
	if err := m.checkRunning(); err != nil {
		return nil, err
	}
	return m, nil
}

// checkRunning validates Options.Running.
func (m *Machine) checkRunning() error {
	seen := map[int]bool{}
	for _, r := range m.opts.Running {
		a := m.actions[r.ActionID]
		if a == nil || a.src.Kind == graph.PseudoEvent || seen[r.ActionID] {
			return fmt.Errorf("%w: action %d is listed as already running, "+
				"but it is missing from the graph, is a pseudo event, or is listed twice",
				transition.ErrInvalid, r.ActionID)
		}
		seen[r.ActionID] = true
	}
	return nil
}

func (m *Machine) link(syn *synapse) {
	seen := map[int]bool{}
	for _, in := range syn.src.Inputs {
		if seen[in.ActionID] {
			continue
		}
		seen[in.ActionID] = true
		syn.waiting++
		m.dependents[in.ActionID] = append(m.dependents[in.ActionID], syn)
	}
	if syn.waiting == 0 {
		m.ready.add(syn)
	}
}

// Start registers the actions that are already running and fires the synapses that have no inputs.
func (m *Machine) Start(now time.Duration) Output {
	var out Output
	for _, r := range m.opts.Running {
		a := m.actions[r.ActionID]
		a.fired, m.inFlight[a] = true, true
		m.load.add(a.src)
		if wait, timed := m.timeout(a.src); timed {
			a.deadline = max(now+wait-r.For, 1)
		}
	}
	for _, r := range m.opts.Running {
		if syn := m.actions[r.ActionID].syn; syn.state == synWaiting {
			m.ready.remove(syn)
			m.fire(now, syn, &out)
		}
	}
	m.advance(now, &out)
	return out
}

// Confirm records the result of an action. The caller may also report a failure for an action that has not been
// fired yet, for example because the action's node is gone. The machine then never fires that action. Confirming
// an action a second time has no effect. Confirm returns an error if the action ID is unknown.
func (m *Machine) Confirm(now time.Duration, c transition.Confirm) (Output, error) {
	var out Output
	a := m.actions[c.ActionID]
	if a == nil {
		return out, fmt.Errorf("%w: no action %d in this graph", transition.ErrInvalid, c.ActionID)
	}
	if a.done && !a.early || m.outcome != nil {
		return out, nil
	}
	failed := c.Failed && !c.CanFail
	switch {
	case a.early:
		a.early = false
	case a.fired:
		m.finish(a, failed)
	case c.Failed:
		m.block(a)
	default:
		return out, fmt.Errorf("%w: cannot confirm action %d, because it has not been fired", transition.ErrInvalid, c.ActionID)
	}
	if failed && !c.Quiet {
		m.recordAbort(transition.Abort{
			Priority: transition.Infinity, // after a failure, only synapses with infinite priority may fire
			Follow:   transition.FollowRestart,
			Why:      a.src.OperationKey + " failed",
		})
	}
	m.advance(now, &out)
	return out, nil
}

// Abort ends the transition early. From now on, a synapse fires only if its priority is at
// least that of the abort.
func (m *Machine) Abort(now time.Duration, a transition.Abort) Output {
	var out Output
	if m.outcome == nil {
		m.recordAbort(a)
		m.advance(now, &out)
	}
	return out
}

// Tick marks an action as failed if its deadline has passed. If any action has timed out, Tick aborts the transition.
func (m *Machine) Tick(now time.Duration) Output {
	var out Output
	if m.outcome != nil {
		return out
	}
	for _, syn := range m.synapses {
		if syn.state != synFired {
			continue
		}
		for _, src := range syn.src.Actions {
			a := m.actions[src.ID]
			if a.done || a.deadline == 0 || a.deadline > now {
				continue
			}
			out.Timeouts = append(out.Timeouts, src)
			m.finish(a, true)
			m.recordAbort(transition.Abort{
				Priority: transition.Infinity, Follow: transition.FollowRestart,
				Why: "timed out waiting for the result of " + src.OperationKey,
			})
		}
	}
	m.advance(now, &out)
	return out
}

// Deadline returns the time at which the caller must next call [Machine.Tick]. If no
// action has a deadline, ok is false.
func (m *Machine) Deadline() (at time.Duration, ok bool) {
	if m.outcome != nil {
		return 0, false
	}
	for a := range m.inFlight {
		if a.deadline != 0 && (!ok || a.deadline < at) {
			at, ok = a.deadline, true
		}
	}
	return at, ok
}

// InFlight returns the actions that were fired and have no result yet, in graph order.
func (m *Machine) InFlight() []*graph.Action {
	var list []*graph.Action
	for _, syn := range m.synapses {
		for _, src := range syn.src.Actions {
			if a := m.actions[src.ID]; a.fired && !a.done {
				list = append(list, src)
			}
		}
	}
	return list
}

// Over returns the outcome of the transition, or nil if the transition is still in
// progress.
func (m *Machine) Over() *transition.Done { return m.outcome }

func (m *Machine) recordAbort(a transition.Abort) {
	if a.Priority > m.abortPriority {
		m.abortPriority = a.Priority
		m.why = a.Why
	}
	m.follow = max(m.follow, a.Follow)
}

// block marks an action and its synapse as unable to run.
func (m *Machine) block(a *action) {
	a.done, a.failed = true, true
	if a.syn.state == synWaiting {
		a.syn.state = synBlocked
		m.ready.remove(a.syn)
	}
	m.notifyDependents(a)
}

// finish records the result of a fired action.
func (m *Machine) finish(a *action, failed bool) {
	a.done, a.failed, a.deadline = true, failed, 0
	delete(m.inFlight, a)
	m.load.remove(a.src)
	syn := a.syn
	syn.open--
	if syn.open == 0 && syn.state == synFired {
		syn.state = synDone
		m.done++
		m.pending--
	}
	m.notifyDependents(a)
}

// notifyDependents updates the synapses that are waiting for a finished action. If the action failed, only synapses
// with infinite priority can proceed. The actions of those synapses are then treated as failed too, so the failure
// reaches the synapses that depend on those actions. For example, the "running" pseudo action of a clone must not
// signal that the clone has started after the start has failed.
func (m *Machine) notifyDependents(a *action) {
	failed := a.failed || a.syn.afterFailure
	for _, dep := range m.dependents[a.src.ID] {
		if failed && dep.src.Priority < transition.Infinity {
			continue
		}
		dep.afterFailure = dep.afterFailure || failed
		dep.waiting--
		if dep.waiting == 0 && dep.state == synWaiting {
			m.ready.add(dep)
		}
	}
}

// advance fires synapses until no more can fire, and ends the transition if no action is
// in flight.
func (m *Machine) advance(now time.Duration, out *Output) {
	if m.outcome != nil {
		return
	}
	for m.fireReady(now, out) {
	}
	if m.pending == 0 {
		m.finishRun()
		out.Done = m.outcome
	}
}

// fireReady fires the ready synapses in graph order. It reports whether any synapse completed immediately. Such a
// synapse may have made other synapses ready.
func (m *Machine) fireReady(now time.Duration, out *Output) bool {
	again := false
	for syn := range m.ready.fireable(m.canFire) {
		m.ready.remove(syn)
		m.fire(now, syn, out)
		again = again || syn.state == synDone
	}
	return again
}

// isBatchFull reports whether the number of actions in flight has reached batch-limit. Attempts to connect to a remote
// node are not included in that number, because such an attempt only waits for the remote node. If the remote node is
// dead, the attempts repeat endlessly. If they were counted, they would use up the limit and starve other actions.
func (m *Machine) isBatchFull() bool {
	return m.opts.BatchLimit > 0 && m.pending-m.load.connecting >= m.opts.BatchLimit
}

func (m *Machine) canFire(syn *synapse) bool {
	for _, a := range syn.src.Actions {
		if a.Kind == graph.PseudoEvent {
			continue
		}
		if syn.src.Priority < m.abortPriority || isLimited(a) && (m.isBatchFull() || !m.load.canStart(a)) {
			return false
		}
	}
	return true
}

func (m *Machine) fire(now time.Duration, syn *synapse, out *Output) {
	syn.state = synFired
	m.pending++
	m.fired++
	if len(syn.src.Actions) == 0 {
		syn.state = synDone
		m.pending--
		m.done++
		return
	}
	for _, src := range syn.src.Actions {
		a := m.actions[src.ID]
		if a.done || a.fired {
			continue
		}
		a.fired, m.inFlight[a] = true, true
		m.load.add(src)
		if src.Kind == graph.PseudoEvent {
			m.finish(a, false)
			continue
		}
		out.Fire = append(out.Fire, src)
		// An action with a start delay counts as complete right away. If the action then fails before the
		// transition has ended, the failure aborts the transition like any other failure.
		a.early = src.StartsLater()
		if a.early || value.True(src.Attr("CRM_meta_op_no_wait")) {
			m.finish(a, false)
			continue
		}
		if wait, timed := m.timeout(src); timed {
			a.deadline = now + wait
		}
	}
}

// timeout returns how long to wait for the result of an action. Fencing actions get no
// timeout from this engine, because the fencer enforces its own timeout.
func (m *Machine) timeout(a *graph.Action) (time.Duration, bool) {
	if a.Kind == graph.CrmEvent && a.Operation == "stonith" {
		return 0, false
	}
	wait := millis(a.Attr("CRM_meta_timeout"))
	// Do not add the start delay to a cancellation. A cancel action has the same attributes as the monitor that it
	// cancels, but it is not delayed.
	if a.Operation != "cancel" {
		wait += millis(a.Attr("CRM_meta_start_delay"))
	}
	return wait + m.delay, true
}

func (m *Machine) finishRun() {
	d := &transition.Done{
		Completed: m.done, Pending: m.pending, Fired: m.fired, Follow: m.follow, Why: m.why,
		Aborted: m.abortPriority > 0,
	}
	for _, syn := range m.synapses {
		switch syn.state {
		case synBlocked:
			d.Skipped++
		case synWaiting:
			d.Incomplete++
			if syn.waiting == 0 {
				d.Skipped++
			}
		}
	}
	switch {
	case d.Incomplete > 0 && !d.Aborted:
		d.Status = "Terminated"
	case d.Skipped > 0:
		d.Status = "Stopped"
	default:
		d.Status = "Complete"
	}
	d.Complete = d.Completed == len(m.synapses)
	m.outcome = d
}

// defaultClusterDelay is added to each action's timeout if the graph does not set cluster-delay.
const defaultClusterDelay = 60 * time.Second

func clusterDelay(g *graph.Graph) time.Duration {
	if d, ok := value.Duration(g.Attr("cluster-delay")); ok {
		return d
	}
	return defaultClusterDelay
}

func millis(v string) time.Duration {
	n, err := strconv.ParseInt(v, 10, 40)
	if err != nil || n < 0 {
		return 0
	}
	return time.Duration(n) * time.Millisecond
}

// Flying returns the action with the given ID if it is in flight, and nil otherwise.
func (m *Machine) Flying(id int) *graph.Action {
	if a := m.actions[id]; a != nil && a.fired && !a.done {
		return a.src
	}
	return nil
}
