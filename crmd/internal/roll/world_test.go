// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
)

// web is the resource that the model follows.
var web = hold.Hold{Resource: "web"}

// A world runs the real members and gates, with a queue wherever the product has one. It takes each step in the model
// too, and fails if the model does not allow that step.
type world struct {
	t        *testing.T
	model    model
	state    modelState
	names    []roll.Machine
	machines []*machine
	rounds   []*round // indexed by their IDs in the model
	steps    [][]any
	seals    int
	starts   int
}

type round struct {
	id      int
	members []roll.Machine
	sent    [maxNodes][]roll.Message // not yet ordered, by sender
	log     []delivery
	witness *roll.Member // has read the whole log
}

func (r *round) name() roll.Round { return roll.Round(strconv.Itoa(r.id)) }

// A delivery is a message or a claim.
type delivery struct {
	from      roll.Machine
	msg       roll.Message
	claim     *roll.Claim
	isGranted bool
}

type machine struct {
	*roll.Member
	saved     roll.Memory
	round     *round
	read      int // the number of deliveries that the controller has read
	isLeaving bool
	jobs      []*job

	gate     hold.Gate
	holds    []hold.Hold
	running  []hold.Hold
	requests []request // on their way to the executor, in any order
	notices  []func()  // on their way to the controller, in order
}

// A request is an activation, or asks for a seal if it has no hold.
type request struct {
	hold   hold.Hold
	permit hold.Permit
}

type job struct {
	*roll.Job
	target   int
	hasActed bool
}

func newWorld(t *testing.T, nodes int, quorum quorumRule) *world {
	w := &world{t: t, model: model{nodes: nodes, quorum: quorum}}
	for node := range nodes {
		w.names = append(w.names, roll.Machine("node"+strconv.Itoa(node)))
	}
	for _, name := range w.names {
		w.machines = append(w.machines, &machine{Member: roll.New(name, w.names, roll.Memory{})})
	}
	return w
}

func (w *world) require(ok bool, format string, args ...any) {
	if !ok {
		w.t.Helper()
		for _, step := range w.steps {
			w.t.Log(step...)
		}
		w.t.Fatalf(format, args...)
	}
}

// note records a step for the report of a failure.
func (w *world) note(step ...any) { w.steps = append(w.steps, step) }

// follow requires that the model has allowed a step.
func (w *world) follow(isAllowed bool, what string) {
	w.require(isAllowed, "the model does not allow this: %s", what)
	for node, m := range w.machines {
		if !m.mayStillStart(w.names[node]) {
			w.model.expire(&w.state, node)
		}
	}
	w.model.settle(&w.state)
}

// mayStillStart reports whether a granted claim for web can still reach the executor and be admitted.
func (m *machine) mayStillStart(name roll.Machine) bool {
	for _, r := range m.requests {
		if gate := m.gate; r.hold == web && gate.Admit(r.permit) == nil {
			return true
		}
	}
	return m.round != nil && !m.isLeaving && slices.ContainsFunc(m.round.log[m.read:], func(d delivery) bool {
		return d.isGranted && d.claim.Machine == name && d.claim.Hold == web
	})
}

// flush executes the output of a node's member.
func (w *world) flush(node int) {
	m := w.machines[node]
	out := m.Take()
	if out.Save != nil {
		m.saved = *out.Save
	}
	if out.Seal {
		m.requests = append(m.requests, request{})
	}
	w.follow(true, "")
	for _, msg := range out.Send {
		m.round.sent[node] = append(m.round.sent[node], msg)
		switch r := w.state.roundOf(node); {
		case msg.Kind == roll.Ready:
			w.follow(w.model.sendReady(&w.state, node), "Ready")
		case msg.Kind == roll.Leave && r != nil:
			w.follow(w.model.leave(&w.state, node), "Leave")
		case msg.Kind == roll.Down:
			w.follow(r != nil && r.away.idle.has(slices.Index(w.names, msg.Target)), "Down")
		}
	}
	w.require(!m.saved.Trusted || w.state.trusted.has(node), "node %d is trusted, unlike in the model", node)
	known := w.state.away[node].and(facts{w.state.fenced[node], w.state.fenced[node]})
	for name, holds := range m.saved.Away {
		other := slices.Index(w.names, name)
		w.require(known.idle.has(other) || known.known.has(other) && slices.Contains(holds, web),
			"node %d knows more about node %d than in the model", node, other)
	}
}

// form begins a round, unless the model has no room for it.
func (w *world) form(members set, hasVote bool) *round {
	r := &round{id: len(w.rounds), witness: roll.New("witness", w.names, roll.Memory{})}
	if !w.model.form(&w.state, r.id, members, hasVote) {
		return nil
	}
	for node, name := range w.names {
		if members.has(node) {
			r.members = append(r.members, name)
		}
	}
	w.note("form", r.id, r.members, hasVote)
	r.witness.Enter(r.name(), r.members)
	w.rounds = append(w.rounds, r)
	return r
}

func (w *world) enter(node int, r *round) {
	at := slices.IndexFunc(w.state.rounds[:w.state.live], func(mr modelRound) bool { return mr.id == r.id })
	if at < 0 || !w.model.enter(&w.state, node, at) {
		return
	}
	w.note("enter", node, r.id)
	m := w.machines[node]
	m.round, m.read = r, 0
	m.Enter(r.name(), r.members)
	w.flush(node)
}

func (w *world) confirmQuorum(node int) {
	if r := w.state.roundOf(node); r != nil && r.hasVote {
		w.machines[node].ConfirmQuorum()
		w.flush(node)
	}
}

// order appends a node's oldest unordered message to the log of a round.
func (w *world) order(node int, r *round) bool {
	if len(r.sent[node]) == 0 {
		return false
	}
	w.note("order", node, r.sent[node][0])
	r.append(w.names[node], r.sent[node][0])
	r.sent[node] = r.sent[node][1:]
	return true
}

func (r *round) append(from roll.Machine, msg roll.Message) {
	r.log = append(r.log, delivery{from: from, msg: msg})
	r.witness.Deliver(from, msg)
}

// claim appends a claim to the log of a round, and returns the verdict.
func (w *world) claim(r *round, c roll.Claim) error {
	foreseen := r.witness.Check(c)
	_, err := r.witness.Claim(c)
	w.note("claim", r.id, c, err)
	w.require((foreseen == nil) == (err == nil), "Check returned %v, and Claim returned %v", foreseen, err)
	r.log = append(r.log, delivery{claim: &c, isGranted: err == nil})
	node := slices.Index(w.names, c.Machine)
	if mr := w.state.roundOf(node); err == nil && c.Hold == web && mr != nil && mr.id == r.id {
		w.follow(w.model.claim(&w.state, node), "a claim")
	}
	return err
}

// deliver lets a controller read the next entry of its round's log.
func (w *world) deliver(node int) bool {
	m := w.machines[node]
	if m.round == nil || m.read == len(m.round.log) {
		return false
	}
	d := m.round.log[m.read]
	m.read++
	w.note("deliver", node, m.read)
	if d.claim == nil {
		m.Deliver(d.from, d.msg)
	} else if permit, err := m.Claim(*d.claim); permit != (hold.Permit{}) {
		w.require(d.isGranted, "node %d has granted a claim that another member refused", node)
		m.requests = append(m.requests, request{d.claim.Hold, permit})
	} else if d.claim.Machine != w.names[node] && !m.HasLeft() {
		w.require(d.isGranted == (err == nil), "node %d has reached another verdict: %v", node, err)
	}
	w.flush(node)
	return true
}

// execute lets an executor handle one of its requests.
func (w *world) execute(node, index int) {
	m := w.machines[node]
	r := m.requests[index]
	w.note("execute", node, r)
	started := hold.Hold{Resource: r.hold.Resource}
	switch {
	case r == request{}:
		w.seals++
		seal, holds := hold.Seal(strconv.Itoa(w.seals)), slices.Clone(m.holds)
		m.gate.Seal(seal)
		m.notices = append(m.notices, func() { m.OnSealed(seal, holds) })
	case m.gate.Admit(r.permit) != nil, r.hold.Promoted && !slices.Contains(m.holds, started):
		m.notices = append(m.notices, func() { m.Reseal() })
	default:
		m.holds, m.running = with(m.holds, r.hold), with(m.running, r.hold)
		w.starts++
		w.follow(r.hold != web || w.model.activate(&w.state, node), "a start")
	}
	m.requests = slices.Delete(m.requests, index, index+1)
	w.follow(true, "")
}

func with(holds []hold.Hold, h hold.Hold) []hold.Hold {
	if slices.Contains(holds, h) {
		return holds
	}
	return append(holds, h)
}

// suspect adds a hold, as a failed probe does.
func (w *world) suspect(node int, h hold.Hold) {
	w.note("suspect", node, h)
	m := w.machines[node]
	m.holds = with(m.holds, h)
	m.notices = append(m.notices, func() { m.OnFound([]hold.Hold{h}) })
}

// stop stops or demotes a resource.
func (w *world) stop(node int, h hold.Hold) {
	w.note("stop", node, h)
	m := w.machines[node]
	ended, position := with([]hold.Hold{h}, hold.Hold{Resource: h.Resource, Promoted: true}), m.gate.Position()
	hasEnded := func(h hold.Hold) bool { return slices.Contains(ended, h) }
	m.holds, m.running = slices.DeleteFunc(m.holds, hasEnded), slices.DeleteFunc(m.running, hasEnded)
	m.notices = append(m.notices, func() { m.OnReleased(ended, position) })
	w.follow(h != web || w.model.stop(&w.state, node), "a stop")
}

// notify lets a controller read the next notice from its executor.
func (w *world) notify(node int) bool {
	m := w.machines[node]
	if len(m.notices) == 0 {
		return false
	}
	w.note("notify", node)
	m.notices[0]()
	m.notices = m.notices[1:]
	w.flush(node)
	return true
}

func (w *world) leave(node int) {
	w.note("leave", node)
	w.machines[node].isLeaving = true
	w.machines[node].Leave()
	w.flush(node)
}

// restart replaces a node's controller. Requests of the former controller can still reach the executor.
func (w *world) restart(node int) {
	w.note("restart", node)
	m := w.machines[node]
	m.Member = roll.New(w.names[node], w.names, m.saved)
	m.round, m.isLeaving, m.jobs, m.notices = nil, false, nil, nil
	w.follow(w.model.disconnect(&w.state, node), "a restart")
}

func (w *world) reset(node int) {
	w.note("reset", node)
	*w.machines[node] = machine{Member: roll.New(w.names[node], w.names, roll.Memory{})}
	w.follow(w.model.reset(&w.state, node), "a reset")
}

func (w *world) beginJob(runner, target int) *job {
	w.note("begin fencing", runner, target)
	m := w.machines[runner]
	j := &job{Job: m.BeginJob(w.names[target]), target: target}
	m.jobs = append(m.jobs, j)
	return j
}

// advanceJob lets the device act, or answer if it has acted.
func (w *world) advanceJob(runner int, j *job) {
	if !j.hasActed {
		j.hasActed = true
		w.reset(j.target)
		return
	}
	w.note("fencing succeeds", runner, j.target)
	w.machines[runner].Succeed(j.Job)
	w.flush(runner)
}

func (w *world) endJob(runner int, j *job) {
	w.note("end fencing", runner, j.target)
	m := w.machines[runner]
	m.jobs = slices.DeleteFunc(m.jobs, func(other *job) bool { return other == j })
	m.EndJob(j.Job)
	w.flush(runner)
}

// drain empties all queues.
func (w *world) drain() {
	for isBusy := true; isBusy; {
		isBusy = false
		for node, m := range w.machines {
			for len(m.requests) > 0 {
				w.execute(node, 0)
			}
			w.confirmQuorum(node)
			if w.notify(node) || m.round != nil && w.order(node, m.round) || w.deliver(node) {
				isBusy = true
			}
		}
	}
}

// gather forms a round with the given nodes, and runs it until nothing more happens.
func (w *world) gather(nodes ...int) *round {
	var members set
	for _, node := range nodes {
		members |= only(node)
	}
	r := w.form(members, w.model.quorum != majority || 2*len(nodes) > w.model.nodes)
	w.require(r != nil, "the model has too many rounds")
	for _, node := range nodes {
		w.enter(node, r)
	}
	w.drain()
	return r
}
