// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
)

// This file has the duties of a member's caller.

// A node is a cluster node. Its controller is replaced by each restart.
type node struct {
	index      int
	name       roll.Machine
	saved      roll.Memory
	hasNoLease bool
	controller
}

type controller struct {
	*roll.Member
	process   int
	round     *round
	read      int  // the number of deliveries that the controller has read
	isBroken  bool // a round without this node has had the vote since it entered its own
	isLeaving bool
	newcomers set // nodes that have been added, and have not been in a round with this controller since
	// crashesAtSave ends the controller when it next has to save its memory.
	crashesAtSave bool

	outbox    []*delivery
	orderedIn int // the latest round with a message from this controller

	remotes []roll.Machine // that it is connected to
	notices []notice
	grants  []grant
	jobs    []*job
	pins    []*migration // whose claim has no verdict yet
}

// A notice is an update from an executor. Without an update, a request or the connection has failed.
type notice struct {
	from   roll.Machine
	update *hold.Update
}

type grant struct {
	*roll.Grant
	machine roll.Machine
	request request
}

type job struct {
	*roll.Job
	target   roll.Machine
	hasActed bool
}

func (n *node) connections() []roll.Machine { return append([]roll.Machine{n.name}, n.remotes...) }

func (n *node) isConnected(machine roll.Machine) bool {
	return machine == n.name || slices.Contains(n.remotes, machine)
}

// readable returns how many deliveries the controller will have read when it has caught up.
func (n *node) readable() int {
	if n.round == nil || n.isLeaving || n.round.cut[n.index] > 0 {
		return n.read
	}
	return len(n.round.log)
}

// flush executes the output of a node's member.
func (w *world) flush(n *node) {
	out := n.Take()
	if out.Save != nil && n.crashesAtSave {
		w.counts["crashes before a save"]++
		w.restart(n)
		return
	}
	if out.Save != nil {
		n.saved = *out.Save
	}
	if out.Accuser != "" {
		w.require(!w.isSynchronous, "%s has reported a broken invariant (b)", n.name)
		w.model.distrust(&w.state, n.index)
	}
	for _, s := range out.Seal {
		w.submit(s.Machine, request{from: n.process, tag: s.Tag})
	}
	w.follow(true, "")
	for _, msg := range out.Send {
		n.outbox = append(n.outbox, &delivery{from: n.name, sentIn: n.round, msg: msg})
		switch target := slices.Index(w.names, msg.Machine); {
		case msg.Kind == roll.Ready && !n.round.isDoomed:
			w.follow(w.model.sendReady(&w.state, n.index), "Ready")
		case msg.Kind == roll.Leave:
			w.follow(w.model.leave(&w.state, n.index, w.inModel(n.round)), "Leave")
		case msg.Kind == roll.Down && target >= 0:
			w.follow(w.state.roundOf(n.index).away.idle.has(target), "Down")
		}
	}
	w.require(!n.saved.Trusted || w.state.trusted.has(n.index), "%s is trusted, unlike in the model", n.name)
	known := w.state.away[n.index].and(facts{w.state.fenced[n.index], w.state.fenced[n.index]})
	for i, name := range w.names {
		if holds, ok := n.saved.Away[name]; ok && !known.idle.has(i) && (!known.known.has(i) || !slices.Contains(holds, web)) {
			w.require(false, "%s knows more about %s than in the model", n.name, name)
		}
	}
}

func (w *world) confirmQuorum(n *node) {
	if r := w.state.roundOf(n.index); r != nil && r.hasVote && !n.IsOpen() {
		n.ConfirmQuorum(w.names)
		w.flush(n)
	}
}

// notify lets a controller read the oldest notice from the executor that has sent the notice with the given index.
func (w *world) notify(n *node, index int) bool {
	index = slices.IndexFunc(n.notices, func(o notice) bool { return o.from == n.notices[index].from })
	next := n.notices[index]
	n.notices = slices.Delete(n.notices, index, index+1)
	w.note("notify", n.name, next.from, next.update)
	if next.update == nil {
		n.Reseal(next.from)
	} else {
		n.OnUpdate(next.from, *next.update)
	}
	w.flush(n)
	return true
}

// connect makes a new connection to an executor. The updates on a former connection are lost.
func (w *world) connect(n *node, machine roll.Machine) {
	w.note("connect", n.name, machine)
	n.notices = slices.DeleteFunc(n.notices, func(o notice) bool { return o.from == machine })
	if !n.isConnected(machine) {
		n.remotes = append(n.remotes, machine)
	}
	n.Reseal(machine)
	w.flush(n)
}

func (w *world) detach(n *node, remote roll.Machine) {
	w.note("detach", n.name, remote)
	n.notices = slices.DeleteFunc(n.notices, func(o notice) bool { return o.from == remote })
	n.remotes = without(n.remotes, remote)
	n.Detach(remote)
	w.flush(n)
}

// sendClaim orders an activation as a DC does. It reports false if the DC has to wait for a remote node.
func (w *world) sendClaim(n *node, c roll.Claim, m *migration) bool {
	if n.round == nil || n.isLeaving || !c.IgnoresAbsent && !n.IsComplete(w.remotes) && c.Hold != web {
		return false
	}
	c.Round = n.Round()
	n.outbox = append(n.outbox, &delivery{from: n.name, sentIn: n.round, claim: &c, migration: m})
	return true
}

func (w *world) onClaim(n *node, d *delivery) {
	n.pins = without(n.pins, d.migration)
	g, err := n.Claim(d.from, *d.claim)
	mayDecline := d.claim.Machine == n.name || n.Holder(d.claim.Machine) == n.name
	w.require(d.isGranted == (err == nil) || d.isGranted && mayDecline, "%s has reached another verdict: %v", n.name, err)
	if g != nil {
		r := request{from: n.process, hold: d.claim.Hold, permit: g.Permit, migration: d.migration}
		n.grants = append(n.grants, grant{g, d.claim.Machine, r})
	}
}

// useGrants passes on the permits that are usable, and declines those that never will be.
func (w *world) useGrants(n *node) bool {
	before := len(n.grants)
	n.grants = slices.DeleteFunc(n.grants, func(g grant) bool {
		isUsable, err := n.IsUsable(g.Grant)
		if err != nil {
			n.Decline(g.Grant)
		} else if isUsable {
			w.submit(g.machine, g.request)
		}
		return isUsable || err != nil
	})
	if len(n.grants) == before {
		return false
	}
	w.note("use grants", n.name)
	w.flush(n)
	return true
}

func incoming(source roll.Machine) hold.Hold {
	return hold.Hold{Resource: vm.Resource, Role: hold.Incoming, Peer: string(source)}
}

func outgoing(target roll.Machine) hold.Hold {
	return hold.Hold{Resource: vm.Resource, Role: hold.Outgoing, Peer: string(target)}
}

// pin asks the target's executor to expect vm from the source, or to stop expecting it if the source is empty.
func (w *world) pin(n *node, target, source roll.Machine) bool {
	permit, err := n.Pin(target, vm.Resource, string(source))
	if err != nil {
		return false
	}
	w.note("pin", n.name, target, source)
	w.submit(target, request{from: n.process, hold: incoming(source), permit: permit})
	w.flush(n)
	return true
}

func (w *world) beginMigration(n *node, source, target roll.Machine) {
	process := n.process
	if w.pin(n, target, source) && n.process == process {
		n.pins = append(n.pins, &migration{source: source, target: target, targetBoot: w.executors[target].boot})
	}
}

// tendPins sends the claims of the migrations whose target is pinned, and unpins the targets that expect nothing.
func (w *world) tendPins(n *node) bool {
	for _, m := range n.pins {
		if m.isClaimed || !n.IsSettled(m.target, vm.Resource) && n.isConnected(m.target) {
			continue
		}
		c := roll.Claim{Machine: m.source, Hold: outgoing(m.target), Peer: m.target, Limit: 1}
		if m.isClaimed = slices.Contains(n.Own(m.target, vm.Resource), incoming(m.source)) && w.sendClaim(n, c, m); !m.isClaimed {
			n.pins = without(n.pins, m)
		}
		return true
	}
	for _, target := range n.connections() {
		if w.mayUnpin(n, target) && w.pin(n, target, "") {
			return true
		}
	}
	return false
}

func (w *world) mayUnpin(n *node, target roll.Machine) bool {
	awaitsVerdict := slices.ContainsFunc(n.pins, func(m *migration) bool { return m.target == target })
	if !n.IsOpen() || !n.IsSettled(target, vm.Resource) || awaitsVerdict {
		return false
	}
	pins := slices.DeleteFunc(n.Own(target, vm.Resource), func(h hold.Hold) bool { return h.Role != hold.Incoming })
	return len(pins) > 0 && !slices.ContainsFunc(pins, func(h hold.Hold) bool { return !n.IsAccountedFor(roll.Machine(h.Peer)) }) &&
		!slices.ContainsFunc(n.Machines(), func(source roll.Machine) bool { return n.Has(source, outgoing(target)) })
}

// declareGuest says that the guest is down if no machine holds its container.
func (w *world) declareGuest(n *node) {
	if n.IsComplete(without(w.machines(), guest)) && !n.IsHeld(box.Resource) && !n.IsDown(guest) {
		w.note("declare the guest down", n.name)
		w.counts["declarations"]++
		n.Declare(guest)
		w.flush(n)
	}
}

// introduce announces the nodes that have been added to the cluster.
func (w *world) introduce(n *node) {
	for i, name := range w.names {
		if n.newcomers.has(i) {
			w.note("introduce", n.name, name)
			w.counts["introductions"]++
			n.Introduce(name)
		}
	}
	n.newcomers = 0
	w.flush(n)
}

func (w *world) leave(n *node) {
	w.note("leave", n.name)
	n.isLeaving = true
	n.Leave()
	process := n.process
	if w.flush(n); n.process == process {
		w.follow(w.model.loseMemory(&w.state, n.index), "forgetting")
	}
}

func (w *world) loseLease(n *node) {
	w.note("lose the lease", n.name)
	n.hasNoLease = true
	n.Distrust()
	w.model.lapse(&w.state, n.index)
	w.flush(n)
}

// renewLease needs an echo, which follows the node's earlier messages and rounds.
func (w *world) renewLease(n *node) {
	if n.hasNoLease && n.round != nil && len(n.outbox) == 0 && w.model.renew(&w.state, n.index) {
		w.note("renew the lease", n.name)
		n.hasNoLease = false
		n.Restart()
		w.flush(n)
	}
}

// restart replaces a node's controller. Requests of the former controller can still reach the executors.
func (w *world) restart(n *node) {
	w.note("restart", n.name)
	w.serial++
	n.controller = controller{Member: roll.New(n.name, fmt.Sprint(w.serial), n.saved), process: w.serial}
	if n.hasNoLease {
		n.Distrust()
	}
	for i := range w.state.live {
		w.state.rounds[i].awaited &^= only(n.index)
	}
	w.follow(w.model.disconnect(&w.state, n.index), "a restart")
	w.connect(n, n.name)
}

func (w *world) beginJob(n *node, target roll.Machine) *job {
	w.note("begin fencing", n.name, target)
	j := &job{Job: n.BeginJob(target), target: target}
	n.jobs = append(n.jobs, j)
	return j
}

// advanceJob lets the device act, or answer if it has acted. An idle node without a lease survives its fencing.
func (w *world) advanceJob(n *node, j *job) {
	if j.hasActed {
		w.note("fencing succeeds", n.name, j.target)
		n.Succeed(j.Job)
		w.flush(n)
		return
	}
	j.hasActed = true
	if i := slices.Index(w.names, j.target); i >= 0 {
		if o := w.nodes[i]; o.hasNoLease && o.IsSealed() && !o.HoldsAnything() {
			w.note("outwait", o.name)
			w.counts["fencings without a reset"]++
			w.follow(w.model.outwait(&w.state, i), "a fencing without a reset")
			return
		}
	}
	w.reset(j.target)
}

func (w *world) endJob(n *node, j *job) {
	w.note("end fencing", n.name, j.target)
	n.jobs = without(n.jobs, j)
	n.EndJob(j.Job)
	w.flush(n)
}

func with[E comparable](list []E, e E) []E {
	if slices.Contains(list, e) {
		return list
	}
	return append(list, e)
}

func without[E comparable](list []E, e E) []E {
	return slices.DeleteFunc(list, func(o E) bool { return o == e })
}
