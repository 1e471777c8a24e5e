// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd/step"
)

// withInterventions adds the steps that only written scenarios use to a table of verbs.
func withInterventions(verbs map[string]verb) map[string]verb {
	verbs["boot"] = verb{(*world).bootByHand, "node=M no-controller=D without=watchdog|sbd"}
	verbs["by-hand"] = verb{(*world).actByHand, "resource=S node=M do=start|move|promote"}
	verbs["empty-status"] = verb{(*world).emptyStatusSection, ""}
	verbs["report-failure"] = verb{(*world).reportFailure, "resource=S"}
	verbs["force-removal"] = verb{(*world).forceRemoval, "node=M"}
	verbs["commit"] = verb{(*world).commitWithDeadline, "xml=S within=D temporary=S"}
	verbs["confirm-commit"] = verb{(*world).confirmCommit, ""}
	verbs["kick"] = verb{(*world).kickNode, "node=M timeout=D late=S"}
	return verbs
}

// bootByHand starts machines or their stacks ahead of the time that an earlier step has set. With the argument
// "no-controller", their controllers cannot start for that long. With "without", they lack a watchdog device from now
// on, or an SBD watcher until their next boot.
func (w *world) bootByHand(l Line) {
	for _, m := range w.pickAll(l.text("node", "node1")) {
		m.plans++
		m.restorePower()
		switch l.text("without", "") {
		case "watchdog":
			w.badPaths = append(w.badPaths, badPath{m.name, "watchdog", "missing"})
		case "sbd":
			m.guard = nil
		}
		if d := l.duration("no-controller", 0); d > 0 {
			m.absent[controllerDaemon] = w.now + d
			w.noteFencingCause(m, "its controller does not start")
			w.afterFault(d, func() {})
		}
	}
}

// actByHand starts, moves or promotes a service without telling the cluster, as an administrator may do in maintenance.
func (w *world) actByHand(l Line) {
	r, to := w.pickResource(l), w.pick(l.text("node", "node1"))
	from, s := w.instanceOf(r)
	switch do := l.text("do", "start"); {
	case do == "start" && to.on:
		to.services[r.name] = &service{
			name: r.name, spec: r, size: "0", agent: "Service", started: true, forgotten: true, startedAt: w.now,
		}
	case do == "move" && to.on && s != nil:
		delete(from.services, s.name)
		to.services[s.name], s.startedAt = s, w.now
		if guest := w.machine(r.guest); guest != nil {
			guest.remote.host = to
		}
	case do == "promote" && s != nil && to.services[s.name].active():
		s.promoted = false
		to.services[s.name].promoted = true
	default:
		w.fail(faultyScenario, "a step has no target", "%q", l)
	}
}

// emptyStatusSection replaces the status section with an empty one.
func (w *world) emptyStatusSection(l Line) {
	if m := w.adminNode(l, cibDaemon); m != nil {
		w.submit(m.cib, cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")}, func() {})
	}
}

// reportFailure runs crm_resource --fail.
func (w *world) reportFailure(l Line) {
	r := w.pickResource(l)
	if host, _ := w.instanceOf(r); host != nil {
		w.command(l, func(t step.Token) step.Event { return step.Fail{Token: t, Resource: r.id(), Node: host.name} }, nil)
	}
}

// forceRemoval runs crm_node --remove without the precautions of [world.removeNode].
func (w *world) forceRemoval(l Line) {
	name := w.pick(l.text("node", "node1")).name
	w.command(l, func(t step.Token) step.Event { return step.RemoveNode{Token: t, Node: name} }, nil)
}

// commitWithDeadline makes an edit that the cluster rolls back unless it is confirmed in time. With the argument
// "temporary", the edit is one that a tool makes on its way to another state, such as the stop of a restart.
func (w *world) commitWithDeadline(l Line) {
	begin := trial.Begin
	if l.has("temporary") {
		begin = trial.BeginTemporary
	}
	w.patchCIB(l, func(m *machine, root *etree.Element) (*etree.Element, error) {
		after := w.edited(root, l).Copy()
		after.Attr = root.Attr // Only the CIB daemon advances the version.
		next, err := begin(root, after, m.wall(), l.duration("within", time.Minute))
		if err != nil {
			return nil, err
		}
		return patch.Make(root, next), nil
	})
}

func (w *world) confirmCommit(l Line) {
	w.patchCIB(l, func(_ *machine, root *etree.Element) (*etree.Element, error) { return trial.Confirm(root) })
}

// patchCIB applies the patchset that the callback derives from the CIB of the administrator's node.
func (w *world) patchCIB(l Line, derive func(*machine, *etree.Element) (*etree.Element, error)) {
	m := w.adminNode(l, cibDaemon)
	if m == nil {
		return
	}
	diff, err := derive(m, m.cib.core.Root())
	if err != nil {
		w.fail(faultyScenario, "an edit has no effect", "%q: %v", l, err)
		return
	}
	patch.WithoutVersions(diff)
	w.submit(m.cib, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff)}, func() {})
}

// kickNode asks for a fencing as a lock manager does that has lost its peer in the present ring. The lock manager gives
// the peer's locks away after a success, so the boot that it has lost must then be off or cut off from the disks.
// With the argument "late", the lock manager lost its peer before the present ring was formed.
func (w *world) kickNode(l Line) {
	target, via := w.pick(l.text("node", "node1")), w.adminNode(l, controllerDaemon)
	if via == nil {
		return
	}
	ring, boots, recordEnd := via.bus.ring.id.Seq, target.boots, w.onFencingRequested(via, target)
	call := step.FenceFailed{Node: target.id, Action: "reboot", Timeout: l.duration("timeout", time.Minute), Ring: ring, FailedIn: ring}
	if l.has("late") {
		call.FailedIn--
	}
	w.afterFault(call.Timeout, func() {})
	w.command(l, func(t step.Token) step.Event { call.Token = t; return call }, func(err error) {
		recordEnd(err)
		if err == nil && target.on && target.boots == boots && target.hasDisks() {
			w.fail("G2", "a lock manager is told of a fencing whose target runs on", "%s", target.name)
		}
	})
}
