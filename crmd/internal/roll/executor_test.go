// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/lrmd/hold"
)

// This file has the machines and their executors, which keep the rules of package hold. What runs on them is the ground truth.

type executor struct {
	name       roll.Machine
	boot       int
	gate       hold.Gate
	seal       hold.Seal
	holds      []hold.Hold
	running    []hold.Hold
	requests   []request    // on their way to the executor, in any order
	migrations []*migration // away from this machine
}

// A request asks for a seal if it has a tag, changes a pin if its hold is incoming, and is an activation otherwise.
type request struct {
	from      int // the controller process
	tag       string
	hold      hold.Hold
	permit    hold.Permit
	migration *migration
}

type migration struct {
	source, target roll.Machine
	targetBoot     int // The roll call assumes that the migration fails if the target is reset.
	isClaimed      bool
}

func (w *world) submit(machine roll.Machine, r request) {
	w.executors[machine].requests = append(w.executors[machine].requests, r)
}

func (e *executor) wouldAdmit(r request) bool {
	return r.tag == "" && r.permit.Seal == e.seal && r.permit.Position > e.gate.Update(r.hold.Resource, nil).Position
}

func (e *executor) holdsOf(resource string) []hold.Hold {
	return slices.DeleteFunc(slices.Clone(e.holds), func(h hold.Hold) bool { return h.Resource != resource })
}

// tell queues a notice for the controllers that are connected to an executor, or for one process if that is not 0.
func (w *world) tell(e *executor, process int, u *hold.Update) {
	for _, n := range w.nodes {
		if n.isConnected(e.name) && (process == 0 || process == n.process) {
			n.notices = append(n.notices, notice{e.name, u})
		}
	}
}

func (w *world) announce(e *executor, resource string) {
	w.tell(e, 0, new(e.gate.Update(resource, e.holdsOf(resource))))
}

func (w *world) isUp(machine roll.Machine) bool {
	return machine != guest || slices.ContainsFunc(w.machines(), func(host roll.Machine) bool {
		return slices.Contains(w.executors[host].running, box)
	})
}

// execute lets an executor handle one of its requests.
func (w *world) execute(e *executor, index int) {
	r := e.requests[index]
	w.note("execute", e.name, r)
	switch {
	case !w.isUp(e.name):
	case r.tag != "":
		w.serial++
		e.seal = hold.Seal(fmt.Sprint(w.serial))
		e.gate.Seal(e.seal)
		w.tell(e, 0, &hold.Update{Seal: e.seal, Holds: slices.Clone(e.holds), Tag: r.tag})
	case r.hold.Role == hold.Promoted && !slices.Contains(e.holds, hold.Hold{Resource: r.hold.Resource}),
		e.gate.Admit(r.hold.Resource, r.permit) != nil:
		w.tell(e, r.from, nil)
	default:
		w.admit(e, r)
		w.announce(e, r.hold.Resource)
	}
	e.requests = slices.Delete(e.requests, index, index+1)
	w.follow(true, "")
}

func (w *world) admit(e *executor, r request) {
	switch {
	case r.hold == incoming(""):
		e.holds = slices.DeleteFunc(e.holds, func(h hold.Hold) bool { return h.Role == hold.Incoming })
	case r.hold.Role == hold.Incoming:
		e.holds = with(with(e.holds, vm), r.hold)
	case r.hold.Role == hold.Outgoing:
		e.holds, e.migrations = with(e.holds, r.hold), append(e.migrations, r.migration)
	default:
		e.holds, e.running = with(e.holds, r.hold), with(e.running, r.hold)
		w.counts["activations"]++
		if e.name.RemoteName() != "" {
			w.counts["activations on "+string(e.name)]++
		}
		if r.hold == web {
			w.follow(w.model.activate(&w.state, slices.Index(w.names, e.name)), "a start")
		}
		if r.hold == box { // The guest boots, and the connections to it are made again.
			w.tell(w.executors[guest], 0, nil)
		}
	}
}

// endMigration ends an executor's oldest migrate_to.
func (w *world) endMigration(e *executor, succeeds bool) {
	m := e.migrations[0]
	w.note("end the migration", e.name, m.target, succeeds)
	if target := w.executors[m.target]; succeeds && w.canArrive(m) && slices.Contains(e.running, vm) {
		e.running, target.running = without(e.running, vm), with(target.running, vm)
		w.counts["migrations"]++
	}
	if e.migrations = e.migrations[1:]; !slices.ContainsFunc(e.migrations, func(o *migration) bool { return o.target == m.target }) {
		e.holds = without(e.holds, outgoing(m.target))
	}
	w.announce(e, vm.Resource)
}

func (w *world) canArrive(m *migration) bool {
	return w.executors[m.target].boot == m.targetBoot && w.isUp(m.target)
}

// suspect adds a hold without an activation, as a probe does. The resource does not count as running.
func (w *world) suspect(e *executor, h hold.Hold) {
	w.note("suspect", e.name, h)
	e.holds = with(e.holds, h)
	w.announce(e, h.Resource)
}

// stop stops or demotes a resource, unless that has to wait for a migration.
func (w *world) stop(e *executor, h hold.Hold) {
	if h == vm && len(e.migrations) > 0 {
		return
	}
	w.note("stop", e.name, h)
	wasUp := w.isUp(guest)
	hasEnded := func(o hold.Hold) bool { return o == h || o == hold.Hold{Resource: h.Resource, Role: hold.Promoted} }
	e.running = slices.DeleteFunc(e.running, hasEnded)
	if h != vm || !slices.ContainsFunc(e.holds, func(o hold.Hold) bool { return o.Role == hold.Incoming }) {
		e.holds = slices.DeleteFunc(e.holds, hasEnded)
	}
	w.announce(e, h.Resource)
	if i := slices.Index(w.names, e.name); h == web {
		w.follow(w.model.stop(&w.state, i), "a stop")
	}
	if wasUp && !w.isUp(guest) {
		w.reset(guest)
	}
}

// reset restarts a machine. The requests for a remote node stay under way.
func (w *world) reset(machine roll.Machine) {
	w.note("reset", machine)
	e, wasUp := w.executors[machine], w.isUp(guest)
	*e = executor{name: machine, boot: e.boot + 1, requests: e.requests}
	if i := slices.Index(w.names, machine); i >= 0 {
		n := w.nodes[i]
		e.requests, n.saved, n.hasNoLease = nil, roll.Memory{}, false
		w.state.lapsed &^= only(i)
		w.model.reset(&w.state, i)
		w.restart(n)
	} else {
		w.tell(e, 0, nil)
	}
	if wasUp && !w.isUp(guest) {
		w.reset(guest)
	}
}

// possibleHolds returns what runs on each machine, and what can still come to run there without another grant.
func (w *world) possibleHolds() map[roll.Machine][]hold.Hold {
	possible := map[roll.Machine][]hold.Hold{}
	expect := func(m *migration) {
		possible[m.source] = append(possible[m.source], outgoing(m.target))
		if w.canArrive(m) {
			possible[m.target] = append(possible[m.target], vm)
		}
	}
	for name, e := range w.executors {
		possible[name] = append(possible[name], e.running...)
		for _, m := range e.migrations {
			expect(m)
		}
		for _, r := range e.requests {
			switch {
			case !e.wouldAdmit(r), r.hold.Role == hold.Incoming:
			case r.migration != nil:
				expect(r.migration)
			default:
				possible[name] = append(possible[name], r.hold)
			}
		}
	}
	return possible
}
