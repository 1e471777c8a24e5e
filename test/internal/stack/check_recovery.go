// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// This file checks that the cluster recovers resources in time (guarantee G4).

// recoveryTime is how long a recovery may take if no new fault occurs. Time spent in resource agents
// and fence devices is excluded. The checker allows extra time for the ring's timeouts and for
// attempts to reach remote nodes.
const recoveryTime = 3 * time.Minute

// A recovery holds the state of the checker for guarantee G4, which requires that resources are
// recovered in time.
type recovery struct {
	since    time.Duration // when the pending recovery became necessary; 0 if no recovery is pending
	waited   time.Duration // the waiting time that counts toward recoveryTime
	settled  bool          // at the last tick, everything ran as configured
	failures map[placement]int
	anyFault bool // some operation has failed
	// isDisturbed is set by the first scenario step that is neither harmless nor a change of the configuration.
	isDisturbed  bool
	causeAt      time.Duration // the time of the latest scenario step that might be a reason to stop a service
	wasUnmanaged bool          // a step has begun maintenance or made a resource unmanaged
	blockedFor   time.Duration // how long a block has held up the pending recovery
	remedied     []string      // the blocks whose remedy has been applied since the last step or recovery
	remedies     int           // the number of remedies that the run has applied
	// The field "unanswered" tracks the operations that are pending on remote nodes. It maps the transition key of
	// each operation to the deadline for the result.
	unanswered map[string]time.Duration
	stopping   []*machine
	of         *etree.Element // the configuration from which the settings map was built
	settings   map[string]*etree.Element
}

type placement struct {
	m *machine
	r *resource
}

// fatalWeight is the weight of a failure that bans a resource from a node.
const fatalWeight = 1_000_000

func (rc *recovery) failed(m *machine, r *resource, op lrmd.Op) {
	rc.anyFault = true
	if rc.failures == nil {
		rc.failures = map[placement]int{}
	}
	if op.Interval > 0 {
		rc.failures[placement{m, r}]++
	} else {
		rc.failures[placement{m, r}] += fatalWeight
	}
}

// guestMonitorTimeout is the default timeout for the monitor of a guest's connection.
const guestMonitorTimeout = 30 * time.Second

// noteEndOf is called when the connection to a guest node ends. If the guest was silent for the whole monitor timeout,
// noteEndOf records a failure of the guest's container resource. The checker normally learns of failures from the
// executors' results. This failure needs special handling, because the controller detects it directly and no executor
// reports it.
func (rc *recovery) noteEndOf(s *session) {
	if s != nil && s.to.remote.container != "" && s.heard > 0 && s.c.w.now >= s.heard+guestMonitorTimeout {
		rc.failed(s.c.m, s.c.w.cfg.resource(s.to.remote.container), lrmd.Op{Interval: guestMonitorTimeout})
	}
}

func (rc *recovery) stopRequested(m *machine) { rc.stopping = append(rc.stopping, m) }

// noteNewWork records an event that the cluster may have to react to. It restarts the recovery
// deadline and allows healthy services to be stopped again.
func (w *world) noteNewWork() {
	w.noCauseToStop, w.recovery.settled = false, false
	w.recovery.waited, w.recovery.blockedFor = 0, 0
}

// checkRecovery reports whether the run has to wait for a recovery. It records a violation of guarantee G4 if that
// recovery is overdue and nothing blocks it.
func (w *world) checkRecovery() bool {
	rc := &w.recovery
	rc.stopping = slices.DeleteFunc(rc.stopping, func(m *machine) bool { return !m.stopping })
	rc.settled = false
	able := w.healthyQuorateNodes()
	kind, what := "", ""
	if len(able) > 0 {
		root := able[0].cib.core.Root()
		rc.indexSettings(root)
		if !w.owesRecovery(able) {
			rc.since, rc.waited = 0, 0
			return false
		}
		kind, what = w.missingRecovery(root, able)
	}
	if b := w.findBlock(able); b != nil || kind == "" {
		rc.since, rc.waited = 0, 0
		if b != nil && (kind != "" || len(able) == 0) {
			return w.checkBlock(b)
		}
		if b == nil && len(able) > 0 {
			w.onRecovered(able)
		}
		return false
	}
	if rc.since == 0 {
		rc.since = w.now
	}
	if w.now > w.busyUntil {
		rc.waited += tickInterval
	}
	if rc.waited > w.recoveryLimit() {
		w.fail("G4", kind, "%s, for %v", what, w.now-rc.since)
		rc.since = 0 // If the violation is waived, the scenario goes on.
		return false
	}
	return true
}

func (w *world) recoveryLimit() time.Duration {
	return recoveryTime + 5*w.cfg.token + time.Duration(len(w.remotes)*len(w.nodes))*time.Minute
}

// onRecovered records that no recovery is outstanding.
func (w *world) onRecovered(able []*machine) {
	rc := &w.recovery
	rc.blockedFor, rc.remedied = 0, nil
	rc.settled = len(rc.stopping) == 0 && !slices.ContainsFunc(w.machines, func(m *machine) bool {
		return m.enabled && m.fencingStatus.lost
	})
	if !rc.settled {
		return
	}
	for _, m := range w.nodes {
		if slices.Contains(able, m) || !m.configured {
			m.disk.replaced, m.fencingStatus.isVoter = false, m.configured
		}
	}
}

// healthyQuorateNodes returns the healthy nodes of the partition with quorum. If a two-node cluster is split, it
// omits a node that has been fenced from shared storage.
func (w *world) healthyQuorateNodes() []*machine {
	var able []*machine
	for _, m := range w.nodes {
		if m.isHealthy() && (m.hasDisks() || !w.isSplit()) && (len(able) == 0 || m.bus.ring == able[0].bus.ring) {
			able = append(able, m)
		}
	}
	return able
}

// owesRecovery reports whether the administrator wants the cluster to recover anything. That is not the case in
// maintenance mode, with an empty configuration, or if a node that has not simply gone away needs a disabled fencing.
func (w *world) owesRecovery(able []*machine) bool {
	if w.recovery.setting("option-maintenance-mode") == "true" || w.recovery.settings["defaults"] == nil {
		return false
	}
	return w.cfg.fencing != "none" || !slices.ContainsFunc(w.machines, func(m *machine) bool {
		gone := m.remote == nil && (!m.on || !m.enabled || m.side != able[0].side)
		return w.mayNeedFencing(m, able) && (!gone || m.fencingStatus.lastingCause != "")
	})
}

// mayNeedFencing reports whether the given nodes may have to fence a machine before they recover its resources.
func (w *world) mayNeedFencing(m *machine, able []*machine) bool {
	return m.fencingStatus.lastingCause != "" || !m.isHealthy() && (m.configured || m.remote != nil) ||
		w.hasLostTicket(m, able[0].cib.core.Root()) || w.isSplit() && m.remote == nil && !slices.Contains(able, m)
}

// hasLostTicket reports whether a machine must be fenced because of a ticket. That is the case if the
// machine runs a resource with loss-policy=fence and the ticket is not granted.
func (w *world) hasLostTicket(m *machine, root *etree.Element) bool {
	if w.cfg.fencing == "none" || !m.fencingStatus.needsTicket || document.Get(ticketOf(root), "granted") == "true" {
		return false
	}
	for _, s := range m.services { // map order does not affect the result
		if s.spec.line.text("ticket", "") == "fence" {
			return true
		}
	}
	return false
}

// indexSettings builds the settings map, which finds configuration elements by ID. It does nothing if
// the configuration is unchanged.
func (rc *recovery) indexSettings(root *etree.Element) {
	conf := document.Child(root, "configuration")
	if conf == rc.of {
		return
	}
	rc.of, rc.settings = conf, map[string]*etree.Element{}
	for _, tag := range []string{"nvpair", "rsc_location", "meta_attributes"} {
		for e := range document.All(conf, tag) {
			rc.settings[document.ID(e)] = e
		}
	}
}

func (rc *recovery) setting(id string) string { return document.Get(rc.settings[id], "value") }

func (w *world) isInMaintenance(m *machine) bool {
	return w.recovery.setting(m.name+"-maintenance") == "true"
}

// isUnmanaged reports whether the cluster must leave a resource on a machine alone.
func (w *world) isUnmanaged(r *resource, m *machine) bool {
	return w.recovery.setting(r.name+"-is-managed") == "false" || w.isInMaintenance(m)
}

// missingRecovery describes the first recovery that is still outstanding, and names the affected
// resource or node. It returns empty strings if nothing is outstanding.
func (w *world) missingRecovery(root *etree.Element, able []*machine) (kind, what string) {
	rc := &w.recovery
	for _, r := range w.cfg.resources {
		if kind := w.missingRecoveryOf(r, root, able); kind != "" && !w.isRelatedTo(r, w.isLeftFailed) {
			return kind, r.name
		}
	}
	isLeftAlone := func(r *resource) bool {
		return w.isLeftFailed(r) || slices.ContainsFunc(w.machines, func(m *machine) bool { return w.isUnmanaged(r, m) && m.mayRun(r) })
	}
	for _, m := range rc.stopping {
		mustStay := func(r *resource) bool { return m.mayRun(r) && w.isRelatedTo(r, isLeftAlone) }
		if slices.Contains(able, m) && !slices.ContainsFunc(w.cfg.resources, mustStay) {
			return "a shutdown does not end", m.name
		}
	}
	return "", ""
}

// isRelatedTo reports whether a resource, or one that can hold it up, satisfies f. A resource can be held up through
// orders, and by a container in whose guest it might run.
func (w *world) isRelatedTo(r *resource, f func(*resource) bool) bool {
	return slices.ContainsFunc(w.cfg.resources, func(o *resource) bool {
		return (o.root() == r.root() || o.guest != "" || r.guest != "") && f(o)
	})
}

// isLeftFailed reports whether the resource has failed and cannot be recovered because of its on-fail setting.
func (w *world) isLeftFailed(r *resource) bool {
	if !slices.Contains([]string{"block", "stop", "ignore"}, r.line.text("on-fail", "")) {
		return false
	}
	return slices.ContainsFunc(w.machines, func(m *machine) bool { return w.recovery.failures[placement{m, r}] > 0 })
}

func (w *world) missingRecoveryOf(r *resource, root *etree.Element, able []*machine) string {
	rc := &w.recovery
	if rc.setting(r.name+"-is-managed") == "false" {
		return ""
	}
	// If a resource might be active on a node in maintenance, the cluster does not manage that resource on any
	// node.
	if slices.ContainsFunc(w.machines, func(m *machine) bool { return w.isInMaintenance(m) && m.mayRun(r) }) {
		return ""
	}
	deleted := r.mayBeDeleted && rc.settings[r.name+"-meta"] == nil
	disabled := deleted || rc.setting(r.name+"-target-role") == "Stopped"
	for _, m := range w.machines {
		if !m.isHealthy() || m.managingNode().bus.ring != able[0].bus.ring {
			continue
		}
		for _, s := range m.services {
			switch {
			case s.spec != r || s.leaked:
			case s.dead || s.sick:
				return "a failed resource is not recovered"
			case deleted:
				return "a deleted resource is not stopped"
			case disabled:
				return "a disabled resource is not stopped"
			case !s.forgotten && s.size != rc.setting(r.name+"-size"):
				return "a changed parameter does not take effect"
			case s.healthy() && !m.monitors(s):
				return "a running resource is not monitored"
			}
		}
	}
	if disabled || w.isRunning(r, able, nil) || r.line.has("ticket") && document.Get(ticketOf(root), "granted") != "true" {
		return ""
	}
	if r.first != nil && (!w.isRunning(r.first, able, nil) || rc.setting(r.first.name+"-target-role") == "Stopped") {
		return ""
	}
	if w.runsInCompetingHalf(r, able) {
		return ""
	}
	for _, m := range able {
		if w.isEligible(m, r) && (!r.beside || w.isRunning(r.first, able, m)) && !w.mayBeUnpromotable(r, able) {
			return "a resource is not started"
		}
	}
	return ""
}

// monitors reports whether the machine's executor has a recurring monitor of the service.
func (m *machine) monitors(s *service) bool {
	return slices.ContainsFunc(m.executor.core.Snapshot().Recurring, func(op lrmd.Op) bool { return op.Resource == s.name })
}

// runsInCompetingHalf reports whether the resource runs on the other side of a split two-node cluster. It applies only
// if the cluster has a remote node and fencing is disabled. The argument "able" holds the cluster node on this side of
// the split. The result is true only if the cluster node on the other side currently holds the connection to the remote
// node.
//
// If a two-node cluster without fencing is split, both cluster nodes have quorum, so they keep taking the remote
// connection from each other. Each cluster node then stops the resources that its peer started on the remote node.
func (w *world) runsInCompetingHalf(r *resource, able []*machine) bool {
	return w.cfg.fencing == "none" && w.isSplit() && slices.ContainsFunc(w.remotes, func(far *machine) bool {
		holder := far.managingNode()
		return far.isHealthy() && !slices.Contains(able, holder) && w.isRunning(r, []*machine{holder}, nil)
	})
}

// isRunning reports whether the resource is running. A promotable resource must also be promoted.
// If the last argument is not nil, only that machine is considered.
func (w *world) isRunning(r *resource, able []*machine, on *machine) bool {
	for _, m := range w.machines {
		if on != nil && m != on || m.remote == nil && m.side != able[0].side || !m.hasDisks() {
			continue
		}
		for _, s := range m.services {
			if s.spec == r && s.active() && s.started && (s.promoted || r.kind != "promotable") {
				return true
			}
		}
	}
	return false
}

// isEligible reports whether the resource is allowed to run on a node. The function takes all past failures of the
// resource into account, however old they are, because the checker does not track cleanups or failure timeouts.
func (w *world) isEligible(m *machine, r *resource) bool {
	rc := &w.recovery
	if m.stopping || rc.setting(m.name+"-standby") == "true" || w.isInMaintenance(m) {
		return false
	}
	for _, o := range w.cfg.resources {
		failures := rc.failures[placement{m, o}]
		if failures > 0 && o.line.text("on-fail", "") == "standby" {
			return false
		}
		if o != r && (r.group == "" || o.group != r.group) {
			continue
		}
		ban := rc.settings["ban-"+o.name]
		banned := document.Get(ban, "node") == m.name && document.Get(ban, "score") != "0"
		if banned || failures >= o.line.number("migration-threshold", fatalWeight) {
			return false
		}
	}
	return true
}

// mayBeUnpromotable reports whether the cluster might be unable to promote any instance of a promotable clone.
// That can happen if the number of instances is limited, and an instance keeps running on a node where it cannot
// be promoted.
func (w *world) mayBeUnpromotable(r *resource, able []*machine) bool {
	if r.kind != "promotable" || !r.line.has("max") {
		return false
	}
	return slices.ContainsFunc(w.machines, func(m *machine) bool {
		return m.services[r.name].active() && (!slices.Contains(able, m) || !w.isEligible(m, r))
	})
}
