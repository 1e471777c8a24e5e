// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This file tracks the real state of each machine, and checks that no machine is fenced
// without a cause (part of guarantee G3).

// causeExpiry is how long a machine must stay a healthy member after a fault. From then
// on, the fault no longer justifies fencing.
const causeExpiry = 15 * time.Second

// maxJoinTime is how long a node may need to join and write its history after rings have merged.
const maxJoinTime = time.Second

// orderlyShutdown is the reason why a machine that has left cleanly is known to be down.
const orderlyShutdown = "it was shut down in an orderly way"

// A fencingStatus holds the facts that decide whether the cluster may fence a machine.
type fencingStatus struct {
	cause         string        // why the machine may be fenced; "" if it is a healthy member
	lost          bool          // the fault has separated the machine from other machines
	healthySince  time.Duration // since when the machine has been healthy, or 0 if it is not
	lastingCause  string        // a cause for fencing that lasts until the machine is reset, such as a failed stop
	requests      int           // the administrator's unanswered requests to fence the machine
	recoveredAt   time.Duration // when the machine last became healthy
	falselyFenced bool          // a device has falsely reported fencing the machine since it booted
	deception     deception     // whether the cluster may believe the latest false report
	unplugged     bool          // a fence device cannot power the machine on
	// hasUnaccountedServices is set when the machine goes down with active services. It is
	// cleared when the machine is fenced or probed.
	hasUnaccountedServices bool
	// needsTicket is set if a resource with loss-policy=fence has run or failed on the
	// machine since it booted.
	needsTicket bool
	resets      int // how often a device has really fenced the machine
	// lacksWatchdog is set when the machine starts a release without a watchdog. It is cleared when
	// the machine is a healthy member with the current release. Until then, the partition
	// with quorum cannot know that the machine has been upgraded.
	lacksWatchdog bool
	// armedWithQuorum is set once the machine has fed its watchdog in a working ring with quorum.
	// Before that, the cluster cannot have a record of the watchdog.
	armedWithQuorum bool
	armed           bool // the watchdog is running
	// leftUnarmed is set when the executor was not there to arm the watchdog, or when the controller has
	// disarmed it and left services behind. It is cleared when the machine feeds its watchdog as a healthy
	// member, because only then can a quorum learn of it.
	leftUnarmed bool

	requested requestedFencing // the latest agent that ran for the administrator in this boot

	// incoming holds the latest migrate_to agent of each resource that has begun to migrate to the machine. The entry
	// stays until an agent on the machine has found out whether the resource arrived, or has stopped it.
	incoming map[string]*agentRun
	// inDoubt holds the resources whose agent has failed or was interrupted in this boot, and that have not been
	// stopped or probed since. Chance decides whether such an agent leaves a service behind. The source of a
	// migration is also in doubt until migrate_from succeeds, because an agent may do all of its work there.
	inDoubt map[string]bool

	mergedAt      time.Duration              // when the machine's ring last gained a member
	probedAt      map[string]time.Duration   // when each resource was last probed in this boot
	peerChangedAt map[*machine]time.Duration // when each peer last entered or left this machine's ring

	// The following three fields record which controllers know that the machine is safely down,
	// why it is down, and since when they know that.
	knownDownBy []*controller
	downBy      string
	downSince   time.Duration
	claims      int // how often a cluster node has connected to the remote machine
	// lostServices holds the services that were running when the machine was lost. They are kept
	// until the machine is fenced or rejoins the cluster.
	lostServices map[string]*service
}

// A requestedFencing describes a fence agent that started while the administrator was waiting for a fencing.
type requestedFencing struct {
	op     string // the ID of the fencing operation
	runner *machine
	// outlivesAnswer is set if the administrator got a failure from a node outside the runner's ring. The
	// runner's partition does not know of that answer, so the request still holds there.
	outlivesAnswer bool
}

// noteFencingCause records a fault for which the cluster may fence a machine.
func (w *world) noteFencingCause(m *machine, cause string) {
	m.fencingStatus.cause, m.fencingStatus.healthySince = cause, 0
}

func (w *world) onBoot(m *machine) {
	st := &m.fencingStatus
	st.lostServices, st.lastingCause, st.falselyFenced, st.needsTicket = nil, "", false, false
	st.deception, st.inDoubt, st.armed = undeceived, map[string]bool{}, false
	st.requested = requestedFencing{}
	st.probedAt, st.peerChangedAt = map[string]time.Duration{}, map[*machine]time.Duration{}
	w.activeAt = w.now
}

func (w *world) onPowerLoss(m *machine, why string) {
	w.noteNewWork()
	w.noteFencingCause(m, why)
	m.fencingStatus.lost = true
	m.fencingStatus.hasUnaccountedServices = m.fencingStatus.hasUnaccountedServices || len(m.services) > 0
	for _, s := range m.services {
		s.spec.endedWithoutStop = true
	}
	// Remember the lost services only if a fence device has to act before their recovery. With
	// watchdog fencing, the cluster only waits for a timeout. A guest is fenced by recovering
	// its container.
	if w.cfg.fencing == "device" && (m.remote == nil || m.remote.container == "") && !m.fencingStatus.falselyFenced {
		m.fencingStatus.lostServices = m.services
	}
}

// onRingFormed records which nodes a new ring has separated or brought together.
func (w *world) onRingFormed(r *ring, previous map[*bus]*ring) {
	w.activeAt = w.now
	for _, b := range r.members {
		old := previous[b]
		if old == nil {
			b.m.fencingStatus.knownDownBy = nil
			w.noteFencingCause(b.m, "it has not joined yet")
			continue
		}
		for _, o := range old.members {
			if !slices.Contains(r.members, o) && !o.left {
				w.noteNewWork()
				w.noteFencingCause(o.m, "it left the ring")
				o.m.fencingStatus.lost = true
				w.rememberServices(o.m)
			}
		}
		for _, o := range slices.Concat(old.members, r.members) {
			if slices.Contains(old.members, o) != slices.Contains(r.members, o) {
				b.m.fencingStatus.peerChangedAt[o.m] = w.now
			}
		}
		if slices.ContainsFunc(r.members, func(o *bus) bool { return !slices.Contains(old.members, o) }) {
			b.m.fencingStatus.mergedAt = w.now
		}
		if old != previous[r.members[0]] {
			w.trigger(moment{kind: "merge", node: b.m, peer: r.members[0].m})
		}
	}
}

// rememberServices records which services a node ran when the other nodes lost it. The
// node may stop those services by itself, but the other nodes cannot know that.
func (w *world) rememberServices(m *machine) {
	if w.cfg.fencing != "device" || !m.on || m.bootedAt > w.now-2*w.cfg.token || m.fencingStatus.falselyFenced {
		return
	}
	m.fencingStatus.lostServices = map[string]*service{}
	for name, s := range m.services {
		if s.spec.maxInstances() == 1 || s.promoted {
			ghost := *s
			m.fencingStatus.lostServices[name] = &ghost
		}
	}
}

// controllersOf returns the controllers in the group of a node's ring.
func controllersOf(b *bus) []*controller {
	var list []*controller
	if b == nil || b.ring == nil {
		return nil
	}
	for _, o := range b.ring.members {
		if o.m.bus == o && o.m.inGroup() {
			list = append(list, o.m.controller)
		}
	}
	return list
}

// onCleanLeave records that a controller has left its group on purpose.
func (w *world) onCleanLeave(b *bus) {
	m := b.m
	w.noteFencingCause(m, "its controller has left")
	m.fencingStatus.exposeLie()
	m.fencingStatus.lostServices = nil
	// The connection to a remote node is a resource too, and stays active in maintenance mode.
	connected := slices.ContainsFunc(w.machines, func(far *machine) bool { return m.holds[far.name] })
	// The other nodes know this node's resource state only if its CIB daemon was running
	// to report the last stops, and the node did not leave in the middle of its join.
	st := &m.fencingStatus
	reported := m.procs[cibDaemon].running() && w.now > st.mergedAt+maxJoinTime && !st.hasUnaccountedServices
	st.leftUnarmed = st.leftUnarmed || !st.armed && m.mayHaveServices()
	if !m.mayHaveServices() && !connected && st.lastingCause == "" && reported {
		w.recordKnownDown(m, b, orderlyShutdown)
	}
}

// mayHaveServices reports whether a machine runs a service, or whether its agents have left that open.
func (m *machine) mayHaveServices() bool {
	return len(m.services) > 0 || len(m.fencingStatus.inDoubt) > 0
}

// onMigrationBegun records that a resource may arrive on a cluster node.
func (w *world) onMigrationBegun(r *agentRun) {
	target := w.machine(r.op.Params["CRM_meta_migrate_target"])
	if target == nil || target.remote != nil {
		return
	}
	if target.fencingStatus.incoming == nil {
		target.fencingStatus.incoming = map[string]*agentRun{}
	}
	target.fencingStatus.incoming[r.op.Resource] = r
}

// settleMigration records a successful operation that may end the doubt about an incoming resource.
func (st *fencingStatus) settleMigration(op lrmd.Op) {
	run := st.incoming[op.Resource]
	if run != nil && (run.over || !run.m.on || run.m.bootedAt > run.began) &&
		slices.Contains([]string{"probe", "stop", "migrate_from"}, actionName(op)) {
		delete(st.incoming, op.Resource)
	}
}

// updateDoubts records what a successful operation shows about the machines that may run its resource.
func (w *world) updateDoubts(m *machine, op lrmd.Op) {
	switch actionName(op) {
	case "stop", "probe":
		delete(m.fencingStatus.inDoubt, op.Resource)
	case "migrate_to":
		if !op.Agent.IsConnection() {
			m.fencingStatus.inDoubt[op.Resource] = true
		}
	case "migrate_from":
		if source := w.machine(op.Params["CRM_meta_migrate_source"]); source != nil {
			delete(source.fencingStatus.inDoubt, op.Resource)
		}
	}
}

func (w *world) onRemoteCleanLeave(m, holder *machine) {
	w.noteFencingCause(m, "it has left")
	if !m.mayHaveServices() && m.fencingStatus.lastingCause == "" && holder.procs[controllerDaemon].running() {
		w.recordKnownDown(m, holder.bus, orderlyShutdown)
	}
}

// onRemoteConnected records that a cluster node has connected to a remote machine.
func (w *world) onRemoteConnected(m *machine) {
	m.fencingStatus.knownDownBy = nil
	m.fencingStatus.claims++
}

// onFenced records that a fence device has reported success. The conclusive
// argument is true if that success proves to the cluster that the machine is down.
func (w *world) onFenced(by *controller, target *machine, conclusive bool) {
	target.fencingStatus.lostServices = nil
	target.fencingStatus.resets++
	target.fencingStatus.hasUnaccountedServices = target.fencingStatus.hasUnaccountedServices && !conclusive
	if conclusive && by.running() {
		w.recordKnownDown(target, by.m.bus, "it has been fenced already")
	}
}

// recordKnownDown records that a ring's controllers have been told that a machine is down. The
// record takes effect only if the ring lasts long enough to deliver the message.
func (w *world) recordKnownDown(m *machine, via *bus, why string) {
	present, boots, plans := controllersOf(via), m.boots, m.bus
	claims, since := m.fencingStatus.claims, w.now
	w.after(time.Second, func() {
		if m.boots != boots || m.bus != plans || m.fencingStatus.claims != claims {
			return
		}
		for _, c := range present {
			if c.m != m && !(c.running() && c.m.allDaemonsRunning() && c.m.bus.ring == present[0].m.bus.ring) && present[0].m != m {
				return
			}
		}
		m.fencingStatus.knownDownBy, m.fencingStatus.downBy, m.fencingStatus.downSince = present, why, since
	})
}

// onResult records the resource failures that an executor reports.
func (w *world) onResult(m *machine, res lrmd.Result) {
	op := res.Op
	w.activeAt = w.now
	ok := res.ExitCode == outcome.OK || res.ExitCode == outcome.RunningPromoted ||
		res.ExitCode == outcome.NotRunning && actionName(op) == "probe"
	if actionName(op) == "probe" {
		m.fencingStatus.probedAt[op.Resource], m.fencingStatus.hasUnaccountedServices = w.now, false
	}
	if ok && res.Status == lrmd.StatusDone {
		m.fencingStatus.settleMigration(op)
		w.updateDoubts(m, op)
	}
	r := w.cfg.resource(op.Resource)
	if r != nil && r.line.text("ticket", "") == "fence" && (!ok || op.Action != "monitor") {
		m.fencingStatus.needsTicket = true
	}
	if ok && res.Status == lrmd.StatusDone || res.Status == lrmd.StatusCancelled {
		return
	}
	w.noCauseToStop = false
	w.recovery.failed(m, r, op)
	switch {
	case op.Action == "stop":
		m.fencingStatus.lastingCause = "a stop failed"
	case r != nil && r.line.text("on-fail", "") == "fence":
		m.fencingStatus.lastingCause = "a resource with on-fail=fence failed"
	}
	if far := w.machine(op.Resource); far != nil {
		w.noteFencingCause(far, "its connection failed")
		w.recovery.failed(m, w.cfg.resource(far.remote.container), lrmd.Op{})
	}
}

// isHealthy reports whether a machine is a working member of a partition with quorum.
func (m *machine) isHealthy() bool {
	if !m.on || !m.allDaemonsRunning() {
		return false
	}
	if m.remote != nil {
		holder := m.managingNode()
		return holder != nil && holder.isHealthy()
	}
	return m.inGroup() && m.bus.isWorking() && m.bus.quorate()
}

func (w *world) updateFencingStatus() {
	for _, m := range w.machines {
		st := &m.fencingStatus
		if m.isHealthy() || m.on && !m.enabled {
			st.lostServices = nil
		}
		if m.remote == nil && m.inGroup() {
			st.knownDownBy = nil // A node that withdrew returns without entering the ring again.
		}
		if m.isHealthy() && !m.oldRelease {
			st.lacksWatchdog = false
		}
		switch {
		case !m.isHealthy() || m.remote == nil && w.cfg.twoNode() && w.nodes[0].side != w.nodes[1].side:
			st.healthySince = 0
			if st.cause == "" {
				st.cause = "it is not a working member of a partition with quorum"
			}
			st.lost = true
		case st.healthySince == 0:
			st.healthySince, st.recoveredAt = w.now, w.now
		case w.now >= st.healthySince+causeExpiry && !st.falselyFenced:
			st.cause = ""
		case w.now >= st.healthySince+2*time.Second:
			st.lost = false
		}
	}
}

// causeToFence returns why a machine may be fenced, or "".
func (w *world) causeToFence(m *machine) string {
	st := &m.fencingStatus
	switch {
	case st.cause != "":
		return st.cause
	case st.lastingCause != "":
		return st.lastingCause
	case st.requests > 0:
		return "the administrator asked for it"
	case !m.isHealthy():
		return "it is not a working member"
	case st.needsTicket && (w.ledger.revoked || w.ledger.ticket == 0):
		return "it has run a resource whose ticket is not granted"
	}
	return ""
}

// checkFencing checks that fencing is justified. It runs just as the fence agent starts,
// after any delay. That is the cluster's last chance to cancel the fencing.
func (w *world) checkFencing(by, target *machine, op string) {
	st := &target.fencingStatus
	if st.requests > 0 {
		st.requested = requestedFencing{op: op, runner: by}
		return
	}
	informed := controllersOf(by.bus)
	known := len(informed) > 0 && !slices.ContainsFunc(informed, func(c *controller) bool {
		return !slices.Contains(st.knownDownBy, c) || c.knowledge.unsureUntil[target] > st.downSince
	})
	// A clean exit says nothing about a resource that another node has sent, even if it never arrived.
	known = known && (st.downBy != orderlyShutdown || len(st.incoming) == 0)
	noun := "a node"
	if target.remote != nil {
		noun = "a remote node"
	}
	switch {
	case known:
		w.fail("G3", noun+" was fenced although "+st.downBy, "%s by %s", target.name, by.name)
	case st.requested.outlivesAnswer && st.requested.op == op:
	case w.causeToFence(target) == "" && inSameGroup(by, target):
		w.fail("G3", noun+" was fenced without a cause", "%s by %s", target.name, by.name)
	}
}

// checkReset checks that a machine has a cause to reset itself.
func (w *world) checkReset(m *machine) {
	if w.causeToFence(m) == "" {
		w.fail("G3", "a node reset itself without a cause", "%s", m.name)
	}
}

// onFencingRequested records an administrator's request to fence a machine. It returns a
// function that checks the cluster's answer.
func (w *world) onFencingRequested(via, target *machine) func(error) {
	st := &target.fencingStatus
	st.requests++
	boots, resets := target.boots, st.resets
	return func(err error) {
		// A failed fencing request may still have effects, such as a watchdog that is no
		// longer fed.
		w.noteFencingCause(target, "the administrator asked for it")
		st.requests--
		if r := &st.requested; err != nil && r.runner != nil && !sameRing(via, r.runner) {
			r.outlivesAnswer = true
		}
		untouched := target.enabled && target.boots == boots && st.resets == resets && w.now-target.bootedAt > causeExpiry
		// A watchdog does not reset a node that runs no resources. Watchdog fencing
		// promises only that nothing runs on the node.
		spared := w.cfg.fencing == "watchdog" && len(target.services) == 0
		if err == nil && untouched && !spared {
			w.fail("G2", "a fencing succeeded although nothing reset the node", "%s", target.name)
		}
	}
}
