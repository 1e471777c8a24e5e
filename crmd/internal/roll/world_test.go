// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
)

// This file has the cluster in which the real members run, and its group messaging.

var (
	web = hold.Hold{Resource: "web"} // runs on cluster nodes, and is the resource that the main model follows
	vm  = hold.Hold{Resource: "vm"}  // migrates
	box = hold.Hold{Resource: "box"} // the container of the guest

	far, guest = roll.Remote("far"), roll.Remote("guest")
)

// A world runs the real members and gates, with a queue wherever the product has one. It takes each step in the main model
// too, and fails if the model does not allow that step.
type world struct {
	t     *testing.T
	model model
	state modelState
	// isSynchronous is set if a round delivers nothing to a node after the node's next round has begun, as in a real ring.
	isSynchronous bool

	names     []roll.Machine // of the cluster nodes
	remotes   []roll.Machine
	nodes     []*node
	executors map[roll.Machine]*executor
	rounds    []*round // indexed by their IDs in the model

	serial int // numbers the seals and the controller processes
	steps  [][]any
	counts map[string]int // of the notable events
}

type round struct {
	id        int
	name      roll.Round
	members   set
	processes [maxNodes]int
	log       []*delivery
	cut       [maxNodes]int // one more than the number of deliveries that a member can read, or 0
	witness   *roll.Member  // has read the whole log
	isDoomed  bool          // a report for an earlier round has counted
	next      *round        // the round that a Restart has begun
}

// A delivery is a message or a claim.
type delivery struct {
	from      roll.Machine
	sentIn    *round
	msg       roll.Message
	claim     *roll.Claim
	migration *migration
	isGranted bool
}

func newWorld(t *testing.T, nodes int, quorum quorumRule, remotes ...roll.Machine) *world {
	w := &world{
		t: t, model: model{nodes: nodes, quorum: quorum}, isSynchronous: true, remotes: remotes,
		executors: map[roll.Machine]*executor{}, counts: map[string]int{},
	}
	for i := range nodes {
		w.names = append(w.names, roll.Machine(fmt.Sprint("node", i)))
		w.nodes = append(w.nodes, &node{index: i, name: w.names[i]})
	}
	for _, name := range w.machines() {
		w.executors[name] = &executor{name: name}
	}
	for _, n := range w.nodes {
		w.restart(n)
	}
	return w
}

func (w *world) machines() []roll.Machine { return slices.Concat(w.names, w.remotes) }

func (w *world) require(ok bool, format string, args ...any) {
	if !ok {
		w.t.Helper()
		for _, step := range w.steps[max(0, len(w.steps)-300):] {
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
	for _, n := range w.nodes {
		if w.state.granted.has(n.index) && !w.mayStillStart(n) {
			w.model.expire(&w.state, n.index)
		}
	}
	w.model.settle(&w.state)
	for _, r := range w.state.rounds[:w.state.live] {
		for _, n := range w.nodes {
			n.isBroken = n.isBroken || r.hasVote && !r.members.has(n.index)
		}
	}
}

// mayStillStart reports whether a granted claim for web can still reach a node's executor and be admitted.
func (w *world) mayStillStart(n *node) bool {
	e := w.executors[n.name]
	isWeb := func(r request) bool { return r.hold == web && e.wouldAdmit(r) }
	if slices.ContainsFunc(e.requests, isWeb) || slices.ContainsFunc(n.grants, func(g grant) bool { return isWeb(g.request) }) {
		return true
	}
	return n.round != nil && !n.IsSpoiled() && slices.ContainsFunc(n.round.log[n.read:], func(d *delivery) bool {
		return d.isGranted && d.claim.Machine == n.name && d.claim.Hold == web
	})
}

// inModel returns the index of a round in the model, or -1.
func (w *world) inModel(r *round) int {
	return slices.IndexFunc(w.state.rounds[:w.state.live], func(mr modelRound) bool { return int(mr.id) == r.id })
}

func (w *world) membersOf(r *round) (names []roll.Machine) {
	for i, name := range w.names {
		if r.members.has(i) {
			names = append(names, name)
		}
	}
	return names
}

func (r *round) lists(n *node) bool {
	return r.members.has(n.index) && r.processes[n.index] == n.process
}

// form begins a round, unless the model has no room for it. The round reuses a name whenever [roll.Round] allows that.
func (w *world) form(members set, hasVote bool) *round {
	r := &round{id: len(w.rounds), name: roll.Round(fmt.Sprint(len(w.rounds))), members: members}
	for _, n := range w.nodes {
		if members.has(n.index) {
			r.processes[n.index] = n.process
		}
	}
	for _, former := range slices.Backward(w.rounds) {
		if former.members&members != 0 && !former.members.covers(members) {
			break
		}
		if former.processes == r.processes {
			r.name = former.name // The earliest one wins, so this is not a name that a Restart has made.
		}
	}
	if former := w.latestOf(members); former != nil && former.name == r.name && former.next == nil && len(w.rounds)%2 == 0 {
		r.name = roll.Round(fmt.Sprint(r.id)) // A new ring has the same members.
	}
	return w.add(r, hasVote)
}

func (w *world) add(r *round, hasVote bool) *round {
	if !w.model.form(&w.state, r.id, r.members, hasVote) {
		return nil
	}
	w.note("form", r.id, r.name, w.membersOf(r), hasVote)
	r.witness = roll.New("witness", "", roll.Memory{})
	r.witness.OnUpdate("witness", hold.Update{Seal: "first"})
	r.witness.Enter(r.name, w.membersOf(r), false)
	w.rounds = append(w.rounds, r)
	for _, n := range w.nodes {
		if !r.lists(n) {
			w.state.rounds[w.state.live-1].awaited &^= only(n.index)
		}
	}
	w.follow(true, "")
	return r
}

// latestOf returns the latest round that lists any of the given nodes, or nil.
func (w *world) latestOf(nodes set) *round {
	for _, r := range slices.Backward(w.rounds) {
		if r.members&nodes != 0 {
			return r
		}
	}
	return nil
}

// enter moves a node to a later round, if that is possible.
func (w *world) enter(n *node, r *round) bool {
	at := w.inModel(r)
	isRestart := slices.ContainsFunc(w.rounds[:r.id], func(former *round) bool { return former.next == r })
	if at < 0 || isRestart || n.isLeaving || !n.IsSealed() || !w.state.rounds[at].awaited.has(n.index) {
		return false
	}
	isUnbroken := !n.isBroken || len(w.nodes) == 2
	n.Enter(r.name, w.membersOf(r), isUnbroken)
	w.onEntered(n, r)
	w.flush(n)
	return true
}

func (w *world) onEntered(n *node, r *round) {
	w.note("enter", n.name, r.id)
	w.require(n.Round() == r.name, "%s is in round %s, want %s", n.name, n.Round(), r.name)
	n.round, n.read, n.isBroken, n.newcomers = r, 0, false, n.newcomers&^r.members
	n.pins = slices.DeleteFunc(n.pins, func(p *migration) bool { return p.isClaimed })
	for _, former := range w.rounds[:r.id] {
		for i := range w.nodes {
			if w.isSynchronous && r.members.has(i) && former.cut[i] == 0 {
				former.cut[i] = len(former.log) + 1
			}
		}
	}
	w.follow(w.model.enter(&w.state, n.index, w.inModel(r)), "entering a round")
}

// order appends a node's oldest message to the log of the round in which it was sent, or of a later one. A message that is
// ordered in a round which everybody has left is lost.
func (w *world) order(n *node, r *round) bool {
	if len(n.outbox) == 0 || !r.lists(n) || r.id < max(n.outbox[0].sentIn.id, n.orderedIn) {
		return false
	}
	d := n.outbox[0]
	isRestart := d.msg.Kind == roll.Restart && d.msg.Round == r.name
	if r.next != nil || isRestart && (w.latestOf(r.members) != r || w.state.live == maxRounds || w.inModel(r) < 0) {
		return false
	}
	n.outbox, n.orderedIn, r.log = n.outbox[1:], r.id, append(r.log, d)
	if d.claim != nil {
		w.orderClaim(r, d)
		return true
	}
	isValid := r.witness.Deliver(d.from, d.msg)
	w.note("order", r.id, d.from, d.msg, isValid)
	switch {
	case !isValid:
	case isRestart:
		w.counts["restarts of a round"]++
		next := &round{id: len(w.rounds), name: r.witness.Round(), members: r.members, processes: r.processes}
		r.next = w.add(next, w.state.rounds[w.inModel(r)].hasVote)
	case d.sentIn == r:
	case d.msg.Kind == roll.Report:
		w.counts["stale reports"]++
		r.isDoomed = true
	case d.msg.Kind == roll.Leave && w.inModel(r) >= 0:
		w.counts["departures in a later round"]++
		w.follow(w.model.leave(&w.state, n.index, w.inModel(r)), "a late Leave")
	default:
		w.require(r.isDoomed || d.msg.Kind == roll.Leave, "a message for an earlier round has counted")
	}
	w.require(!r.isDoomed || !r.witness.IsOpen(), "round %d has opened with a stale report", r.id)
	return true
}

func (w *world) orderClaim(r *round, d *delivery) {
	c := *d.claim
	foreseen := r.witness.Check(c)
	_, err := r.witness.Claim(d.from, c)
	w.note("claim", r.id, d.from, c, err)
	w.require(foreseen == nil || err != nil, "Claim grants what Check refuses with %v", foreseen)
	w.require(foreseen != nil || err == nil || c.Hold.Role == hold.Outgoing, "Claim refuses with %v what Check grants", err)
	if d.isGranted = err == nil; d.isGranted && c.Hold == web {
		if n := w.nodes[slices.Index(w.names, c.Machine)]; n.round == r && !n.IsSpoiled() {
			w.follow(w.model.claim(&w.state, n.index), "a claim")
		}
	}
}

// deliver lets a controller read the next entry of its round's log.
func (w *world) deliver(n *node) bool {
	r := n.round
	if r == nil || n.isLeaving || n.read == len(r.log) {
		return false
	}
	if cut := r.cut[n.index]; cut > 0 && n.read >= cut-1 {
		return false
	}
	d := r.log[n.read]
	n.read++
	w.note("deliver", n.name, n.read)
	if d.claim != nil {
		w.onClaim(n, d)
	} else if n.Deliver(d.from, d.msg) && d.msg.Kind == roll.Restart {
		w.onEntered(n, r.next)
	}
	w.flush(n)
	return true
}

// A queue names a place where something can be delayed.
type queue struct {
	kind    queueKind
	machine roll.Machine
}

type queueKind int

const (
	sealQueue queueKind = iota
	permitQueue
	inboxQueue
	outboxQueue
	noticeQueue
	grantQueue
	queueKinds
)

// flow moves each queue that is not stalled by one step, and reports whether anything has happened.
func (w *world) flow(stalled ...queue) (isBusy bool) {
	moves := func(kind queueKind, machine roll.Machine) bool {
		return !slices.Contains(stalled, queue{kind, machine})
	}
	for _, name := range w.machines() {
		e := w.executors[name]
		if i := slices.IndexFunc(e.requests, func(r request) bool {
			return r.tag != "" && moves(sealQueue, name) || r.tag == "" && moves(permitQueue, name)
		}); i >= 0 {
			w.execute(e, i)
			isBusy = true
		}
	}
	for _, n := range w.nodes {
		latest := w.latestOf(only(n.index))
		w.confirmQuorum(n)
		isBusy = moves(inboxQueue, n.name) && (w.deliver(n) || latest != nil && w.enter(n, latest)) || isBusy
		isBusy = moves(outboxQueue, n.name) && latest != nil && w.order(n, latest) || isBusy
		// Two holders can take a remote node from each other for as long as both hear of a seal before they read its Attach.
		for len(n.notices) > 0 && moves(noticeQueue, n.name) && (n.read == n.readable() || !moves(inboxQueue, n.name)) {
			isBusy = w.notify(n, 0)
		}
		isBusy = moves(grantQueue, n.name) && (w.useGrants(n) || w.tendPins(n)) || isBusy
	}
	return isBusy
}

// drain empties all queues. A resource that migrates stays under way.
func (w *world) drain() {
	const maxPasses = 5000
	for pass := 0; w.flow(); pass++ {
		w.require(pass < maxPasses, "the cluster does not come to rest")
	}
}

// gather forms a round with the given nodes, and runs it until nothing more happens.
func (w *world) gather(nodes ...int) {
	var members set
	for _, i := range nodes {
		members |= only(i)
	}
	w.require(w.form(members, w.model.quorum != majority || 2*len(nodes) > w.model.nodes) != nil, "the model has too many rounds")
	w.drain()
}
