// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This file tracks the real state of each machine, and checks that no machine is fenced
// without a cause (part of guarantee G3).

// causeExpiry is how long the cluster is still allowed to fence a machine because of a past fault. The period begins
// when the machine becomes a healthy member again.
const causeExpiry = 15 * time.Second

// maxJoinTime is the longest time that a node needs to join the cluster and write its resource history after rings
// have merged.
const maxJoinTime = time.Second

// A fencingStatus holds the facts that decide whether the cluster may fence a machine.
type fencingStatus struct {
	cause         string        // why the machine may be fenced; "" if it is a healthy member
	lost          bool          // the fault has separated the machine from other machines
	healthySince  time.Duration // when the machine's current healthy period began; 0 if it is not healthy
	lastingCause  string        // a cause for fencing that lasts until a reset or a cleanup, such as a failed stop
	requests      int           // the number of unanswered administrator requests to fence the machine
	mustTerminate bool          // the administrator has set "terminate", and the machine has not gone down since
	falselyFenced bool          // a device has falsely reported fencing the machine since it booted
	unplugged     bool          // a fence device cannot power the machine on
	// fatalFailures maps each resource to the time of its latest fatal failure. A failure is fatal if it justifies
	// fencing, and therefore sets the field lastingCause.
	fatalFailures map[string]time.Duration
	// needsTicket is set if a resource with loss-policy=fence has run or failed on the
	// machine since it booted.
	needsTicket bool
	resets      int // how often a device has reported fencing the machine, truthfully or not
	// armedWithQuorum is set once the machine has fed its watchdog while in a working ring with
	// quorum. Until then, the cluster cannot have recorded that the machine has a watchdog.
	armedWithQuorum bool
	armed           bool // the watchdog is running
	// leftUnarmed is set if the other nodes cannot rely on this machine's watchdog, for one of two reasons. Either the
	// executor was down, so the watchdog could not be armed, or the controller disarmed the watchdog and exited while
	// services might still have been running. The flag is cleared when the machine feeds its watchdog as a healthy
	// member. Only then can the partition with quorum learn that the watchdog is armed again.
	leftUnarmed bool

	// hasFailedRequest is set if an administrator's request to fence the machine has failed in this boot. The fencing
	// may still go on in another partition.
	hasFailedRequest bool
	// hasStoppedCleanly is set if the machine has left the cluster with nothing running, and the others have had
	// quorum ever since.
	hasStoppedCleanly bool
	failedRuns        int  // how many fence agents for this machine have met a faulty device
	isVoter           bool // the node's disk has been in a cluster at rest

	// inDoubt is the set of resources that may or may not be running on the machine. A resource is
	// added when its agent fails, hangs or is interrupted, and is removed by a successful stop or
	// probe, or by a reboot. A migrating resource is in doubt on both ends until migrate_from
	// succeeds, because some agents move the service only in migrate_from.
	inDoubt map[string]bool

	mergedAt  time.Duration // when the machine's ring last gained a member
	startedAt time.Duration // when the machine's stack was last started
	memberAt  time.Duration // when the machine was last a member
	claims    int           // how often a cluster node has connected to the remote machine
	// lostServices holds the services that were running when the machine was lost. They are kept
	// until the machine is fenced or rejoins the cluster.
	lostServices map[string]*service
}

// noteFencingCause records a fault for which the cluster may fence a machine.
func (w *world) noteFencingCause(m *machine, cause string) {
	st := &m.fencingStatus
	st.cause, st.healthySince, st.hasStoppedCleanly = cause, 0, false
}

func (m *machine) noteStackStart() {
	m.w.expireCleanStops() // A restart can be shorter than a tick.
	m.fencingStatus.startedAt, m.fencingStatus.hasStoppedCleanly = m.w.now, false
}

func (w *world) onBoot(m *machine) {
	st := &m.fencingStatus
	st.lostServices, st.lastingCause, st.falselyFenced, st.needsTicket = nil, "", false, false
	st.inDoubt, st.fatalFailures = map[string]bool{}, map[string]time.Duration{}
	st.armed, st.hasFailedRequest = false, false
	w.activeAt = w.now
}

func (w *world) onPowerLoss(m *machine, why string) {
	w.noteNewWork()
	w.noteFencingCause(m, why)
	m.fencingStatus.lost, m.fencingStatus.mustTerminate = true, false
	w.widenScope()
	for _, s := range m.services {
		s.spec.endedWithoutStop = true
	}
	// Remember the services of the lost machine only if their recovery has to wait for a fence device. Watchdog fencing
	// uses no device, because the cluster only waits for a timeout. A guest node needs no device either, because the
	// cluster fences it by recovering its container.
	if w.cfg.fencing == "device" && (m.remote == nil || m.remote.container == "") && !m.fencingStatus.falselyFenced && m.hasDisks() {
		m.fencingStatus.lostServices = m.services
	}
}

// onRingFormed records which nodes a new ring has separated or brought together.
func (w *world) onRingFormed(r *ring, previous map[*bus]*ring) {
	w.activeAt = w.now
	for _, b := range r.members {
		old := previous[b]
		if old == nil {
			w.noteFencingCause(b.m, "it has not joined yet")
			continue
		}
		for _, o := range old.members {
			if !slices.Contains(r.members, o) && !o.left {
				w.noteNewWork()
				for _, m := range []*machine{o.m, b.m} {
					if !m.isMember() && !m.fencingStatus.hasStoppedCleanly {
						w.noteFencingCause(m, "it left the ring")
					}
				}
				o.m.fencingStatus.lost = true
				w.rememberServices(o.m)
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
	if w.cfg.fencing != "device" || !m.on || m.bootedAt > w.now-2*w.cfg.token || m.fencingStatus.falselyFenced || !m.hasDisks() {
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

// onCleanLeave records that a controller has left the controllers' process group in an orderly way.
func (w *world) onCleanLeave(b *bus) {
	m, st := b.m, &b.m.fencingStatus
	// A connection to a remote node is a resource too, and stays active if the node leaves in maintenance mode.
	connected := slices.ContainsFunc(w.machines, func(far *machine) bool { return m.holds[far.name] })
	st.lostServices, st.leftUnarmed = nil, st.leftUnarmed || !st.armed && m.mayHaveServices()
	hasWitness := len(b.ring.membersOf(controllerGroup)) > 0
	w.noteDeparture(m, hasWitness && !connected)
}

// noteDeparture records the end of a shutdown. A machine that no fault has hit, and that leaves nothing behind, must not
// be fenced afterward.
func (w *world) noteDeparture(m *machine, isClean bool) {
	st := &m.fencingStatus
	isClean = isClean && st.cause == "" && st.lastingCause == "" && !m.mayHaveServices()
	w.noteFencingCause(m, "it has left")
	st.hasStoppedCleanly = isClean
}

// mayHaveServices reports whether a machine runs a service, or might run one because an agent's
// outcome is unknown.
func (m *machine) mayHaveServices() bool {
	return len(m.services) > 0 || len(m.fencingStatus.inDoubt) > 0
}

// mayRun reports whether a machine runs an instance of a resource, or might run one.
func (m *machine) mayRun(r *resource) bool {
	instances := slices.Concat(slices.Collect(maps.Keys(m.services)), slices.Collect(maps.Keys(m.fencingStatus.inDoubt)))
	return slices.ContainsFunc(instances, func(name string) bool { return m.w.cfg.resource(name) == r })
}

// onMigrationBegun records that a migrating resource may become active on the target node.
func (w *world) onMigrationBegun(r *agentRun) {
	w.widenScope()
	if target := w.machine(r.op.Params["CRM_meta_migrate_target"]); target != nil && target.on {
		target.fencingStatus.inDoubt[r.op.Resource], target.fencingStatus.hasStoppedCleanly = true, false
	}
}

// updateDoubts tracks which resources have an unknown state, and is called after each successful operation. A stop or
// probe makes the state known on that machine. A migrate_to makes the state unknown on the source node until
// migrate_from succeeds.
func (w *world) updateDoubts(m *machine, op lrmd.Op) {
	switch actionName(op) {
	case "stop", "probe":
		delete(m.fencingStatus.inDoubt, op.Resource)
	case "migrate_to":
		if !op.Agent.IsConnection() {
			m.fencingStatus.inDoubt[op.Resource] = true
		}
	case "migrate_from":
		delete(m.fencingStatus.inDoubt, op.Resource)
		if source := w.machine(op.Params["CRM_meta_migrate_source"]); source != nil {
			delete(source.fencingStatus.inDoubt, op.Resource)
		}
	}
}

// onRemoteConnected records that a cluster node has connected to a remote machine.
func (w *world) onRemoteConnected(m *machine) {
	m.fencingStatus.hasStoppedCleanly = false
	m.fencingStatus.claims++
}

// onFenced records that a fence device has fenced a machine, or has falsely reported doing so.
func (w *world) onFenced(target *machine) {
	target.fencingStatus.lostServices = nil
	target.fencingStatus.resets++
	w.promise.isAssumptionBroken = w.promise.isAssumptionBroken || target.fencingStatus.falselyFenced
}

// onFenceRun is called when a fence agent starts.
func (w *world) onFenceRun(run agentStart) {
	if run.fault != "" {
		run.target.fencingStatus.failedRuns++
	}
}

// onResult records the resource failures that an executor reports.
func (w *world) onResult(m *machine, res lrmd.Result) {
	op := res.Op
	w.activeAt = w.now
	delete(w.recovery.unanswered, op.UserData)
	w.checkInvariants()
	ok := res.ExitCode == outcome.OK || res.ExitCode == outcome.RunningPromoted ||
		res.ExitCode == outcome.NotRunning && actionName(op) == "probe"
	if ok && res.Status == lrmd.StatusDone {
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
		m.fencingStatus.fatalFailures[op.Resource] = w.now
	case r != nil && r.line.text("on-fail", "") == "fence":
		m.fencingStatus.lastingCause = "a resource with on-fail=fence failed"
		m.fencingStatus.fatalFailures[op.Resource] = w.now
	}
	if far := w.machine(op.Resource); far != nil {
		if !far.fencingStatus.hasStoppedCleanly {
			w.noteFencingCause(far, "its connection failed")
		}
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

// isMember is like isHealthy, but also accepts a machine whose ring has stalled through the fault of another node. The
// machine must be on the larger side of any partition.
func (m *machine) isMember() bool {
	if !m.on || !m.allDaemonsRunning() {
		return false
	}
	if m.remote != nil {
		holder := m.managingNode()
		return holder != nil && holder.isMember()
	}
	together, apart := 0, 0
	for _, o := range m.w.nodes {
		if o.on && o.side == m.side {
			together++
		} else if o.on {
			apart++
		}
	}
	return m.inGroup() && m.bus.quorate() && (apart == 0 || m.w.isMajority(together))
}

// expireCleanStops forgets the clean shutdowns if no node has quorum. The cluster may then have lost all its witnesses.
func (w *world) expireCleanStops() {
	if !slices.ContainsFunc(w.nodes, func(m *machine) bool { return m.inGroup() && m.bus.quorate() }) {
		for _, m := range w.machines {
			m.fencingStatus.hasStoppedCleanly = false
		}
	}
}

func (w *world) updateFencingStatus() {
	w.expireCleanStops()
	for _, m := range w.machines {
		st := &m.fencingStatus
		if m.isHealthy() || m.on && !m.enabled {
			st.lostServices = nil
		}
		if m.isMember() {
			st.memberAt = w.now
		} else if st.cause == "" {
			st.cause = "it is not a working member of a partition with quorum"
		}
		switch {
		case !m.isHealthy() || m.remote == nil && w.isSplit():
			st.healthySince, st.lost = 0, true
		case st.healthySince == 0:
			st.healthySince = w.now
		case w.now >= st.healthySince+causeExpiry && !st.falselyFenced:
			st.cause = ""
		case w.now >= st.healthySince+2*time.Second:
			st.lost = false
		}
	}
	w.widenScope()
}

// causeToFence returns why a machine may be fenced, or "".
func (w *world) causeToFence(m *machine) string {
	st := &m.fencingStatus
	switch {
	case st.cause != "":
		return st.cause
	case st.lastingCause != "":
		return st.lastingCause
	case st.requests > 0, st.mustTerminate, st.hasFailedRequest:
		return "the administrator asked for it"
	case !m.isMember():
		return "it is not a working member"
	case st.needsTicket && (w.ledger.revoked || w.ledger.ticket == 0):
		return "it has run a resource whose ticket is not granted"
	case w.isStranded(m):
		return "no node can keep its connection"
	}
	return ""
}

// isStranded reports whether a remote node is about to become unreachable while it may be running services. That is the
// case if two conditions hold. There is a reason to fence the cluster node that hosts the remote connection, and no
// other node can take the connection over.
func (w *world) isStranded(m *machine) bool {
	holder := m.managingNode()
	if m.remote == nil || holder == nil || w.causeToFence(holder) == "" || !m.mayHaveServices() && len(m.agents) == 0 {
		return false
	}
	return !slices.ContainsFunc(w.nodes, func(o *machine) bool {
		return o != holder && o.isHealthy() && w.isEligible(o, &resource{name: m.name})
	})
}

// checkFencing checks that fencing is justified. It runs just as the fence agent starts, after any delay. That moment
// is the cluster's last chance to cancel the fencing.
func (w *world) checkFencing(by, target *machine) {
	st := &target.fencingStatus
	if st.requests > 0 || st.hasFailedRequest {
		return
	}
	w.checkFencingLogged(target)
	noun := "a node"
	if target.remote != nil {
		noun = "a remote node"
	}
	switch {
	case w.cfg.isFaultless:
		w.fail("G3", noun+" was fenced although nothing had failed", "%s by %s", target.name, by.name)
	case st.hasStoppedCleanly && !st.mustTerminate && w.isPromised("G3"):
		w.fail("G3", noun+" was fenced after a clean shutdown", "%s by %s", target.name, by.name)
	case w.causeToFence(target) == "" && (inSameGroup(by, target) || w.isPromised("G3")):
		w.fail("G3", noun+" was fenced without a cause", "%s by %s", target.name, by.name)
	}
}

// checkTerminations checks that a machine goes down in time after the administrator has set "terminate" for it. It
// reports whether the run has to wait for that. No guarantee covers it, so only written scenarios expect it.
func (w *world) checkTerminations() bool {
	if !w.cfg.isPinned() {
		return false
	}
	i := slices.IndexFunc(w.machines, func(m *machine) bool { return m.fencingStatus.mustTerminate })
	if i >= 0 && w.now > w.faultsUntil+recoveryTime {
		w.fail("G4", "a requested fencing was dropped", "%s", w.machines[i].name)
	}
	return i >= 0
}

// checkReset checks that a machine has a valid reason to reset itself: either fencing it would be justified, or it
// has lost access to shared storage or to the SBD disk.
func (w *world) checkReset(m *machine) {
	if w.cfg.isFaultless || w.causeToFence(m) == "" && m.hasDisks() && m.hasSBDDisk() {
		w.fail("G3", "a node reset itself without a cause", "%s", m.name)
	}
}

// onFencingRequested records an administrator's request to fence a machine. It returns a
// function that checks the cluster's answer.
func (w *world) onFencingRequested(via, target *machine) func(error) {
	st := &target.fencingStatus
	st.requests++
	w.promise.noteLogged(placement{m: target}) // The request is the cause.
	boots, resets := target.boots, st.resets
	var shared *ring
	if via != nil && via.bus != nil && target.bus != nil && via.bus.ring == target.bus.ring {
		shared = target.bus.ring
	}
	return func(err error) {
		// Allow a later reset of the target even if the request has failed. A failed request can have side effects. For
		// example, the target might have stopped feeding its watchdog.
		w.noteFencingCause(target, "the administrator asked for it")
		st.requests--
		st.hasFailedRequest = st.hasFailedRequest || err != nil && target.boots == boots
		hasStayed := shared != nil && via.bus != nil && via.bus.ring == shared && target.bus != nil && target.bus.ring == shared
		if err == nil && hasStayed && !slices.ContainsFunc(w.cfg.circuits, (*circuit).isStorage) {
			w.fail("G2", "a client is told of a fencing whose target has not left the ring", "%s", target.name)
		}
		untouched := target.enabled && target.boots == boots && st.resets == resets && w.now-target.bootedAt > causeExpiry
		// Watchdog fencing is allowed to succeed without a reset if the target runs no resources. The watchdog does not
		// reset such a node, because watchdog fencing promises only that nothing runs on the target.
		spared := w.cfg.fencing == "watchdog" && len(target.services) == 0
		// Storage fencing guarantees only that the node cannot access the shared disks. It may therefore succeed
		// without acting if an earlier request has already cut the node off.
		spared = spared || !target.hasDisks() && target.storage.cutOffAt > target.storage.unfencedAt
		if err == nil && untouched && !spared {
			w.fail("G2", "a fencing succeeded although nothing reset the node", "%s", target.name)
		}
	}
}
