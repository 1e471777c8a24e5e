// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// This file handles the clean exit of the controller. If resources stay active, as in maintenance mode, the node
// first retracts its self-fencing records, which are its promises to reset itself by watchdog or SBD (see
// selffence.go). Otherwise the other nodes would keep relying on a watchdog that is disarmed.

// retractionTimeout is the longest time that a leaving node waits for the retraction of its self-fencing records.
// If the ring stops delivering messages meanwhile, the wait is extended by the time that a new ring might need to
// form.
const retractionTimeout = 5 * time.Second

// A departure is a clean exit that has begun.
type departure struct {
	why   string
	err   error
	began time.Duration
	until time.Duration // when the node stops waiting for the retraction
}

func (l *Node) leave(why string) {
	var err error
	if l.fenced {
		err = ErrFenced
	}
	l.leaveWith(why, err)
}

// leaveWith leaves the process group cleanly and ends the controller with err.
func (l *Node) leaveWith(why string, err error) {
	if l.leaving {
		return
	}
	l.leaving = true
	l.recordUnprobed()
	l.departure = &departure{why: why, err: err, began: l.Now.Mono, until: l.Now.Mono + retractionTimeout}
	l.retractIfDetaching()
	if l.awaitsPeerRetraction() {
		l.SyncRecords()
	}
	l.continueDeparture()
}

// recordUnprobed records a failure for each resource that might still be active but has not been probed since its
// history was erased. This node cannot probe those resources after it has left. If no failure were recorded, the other
// nodes would start a second copy of the resource.
func (l *Node) recordUnprobed() {
	agents := map[string]lrmd.Agent{}
	for _, id := range l.strays {
		if i, known := l.history.Instance(id); known {
			agents[id] = i.Agent
		}
	}
	for _, r := range l.history.Unconfirmed() {
		agents[r.ID] = r.Agent
	}
	for _, id := range slices.Sorted(maps.Keys(agents)) {
		if !l.isStray(id) {
			continue
		}
		i, _ := l.history.Instance(id)
		l.calls++
		res := history.MadeUpFailure(id, agents[id], i.Params, l.calls, l.Now.Wall, l.Cfg.NewID())
		res.ExitReason = "the node left the cluster before it could probe the resource, which might still be active"
		l.record(res)
	}
}

func (l *Node) retractIfDetaching() {
	if !l.isDetaching() {
		return
	}
	if l.watchdog.timerSet {
		l.publishWatchdog()
	}
	l.SyncRecords()
}

// continueDeparture leaves the process group unless the node is waiting for a self-fencing record to be retracted.
func (l *Node) continueDeparture() {
	d := l.departure
	if d == nil {
		return
	}
	if l.isRingPaused() {
		d.until = d.began + l.Timeouts.Reform() + retractionTimeout
	}
	// If this node has no quorum, the nodes in the other partition do not see its exit and keep relying on its
	// watchdog.
	unseen := !l.hasQuorum() && l.watchdog.armed > 0 && (l.mayMissArrival() || l.mayMissManualStart())
	needsWatchdog := (l.leavesResources() || unseen) && l.isReliedOn(byWatchdog)
	needsSBD := l.leavesResources() && l.isReliedOn(bySBD)
	if (needsWatchdog || needsSBD || l.awaitsPeerRetraction()) && l.hasQuorum() && l.Now.Mono < d.until {
		return
	}
	if l.awaitsPeerRetraction() && l.mayHaveUnmanaged() {
		l.Log(step.Error, "leaving the cluster while the CIB still shows the other nodes' watchdogs as armed; "+
			"this node might later treat those nodes as fenced while they still run unmanaged "+
			"resources",
			"remedy", "start the cluster stack on all nodes before the resources are managed again")
	}
	needsSBD = (needsSBD || l.mayMissArrivalWithSBD()) && !l.hasOutlastedPeers()
	switch w := &l.watchdog; {
	case needsSBD || needsWatchdog && (w.countsDown() || w.triedFeed):
		l.Log(step.Error, "the watchdog stays armed and will reset this machine, because resources might still "+
			"be active here and other nodes might still rely on the watchdog, unaware that this node is leaving")
	case needsWatchdog:
		l.Log(step.Error, "resources might still be active, and this node has not armed its watchdog; "+
			"the other nodes might count this node as fenced and start the same resources")
	}
	disarm := !needsWatchdog && l.releaseWatchdog()
	l.departure = nil
	l.Input(fsa.InStop, d.why)
	// Assume that resources stay active if some were unmanaged recently, because an
	// administrator might have started a service on this node by hand. After leaving, this
	// node no longer reads SBD poison pills, so the other nodes must not assume that a pill
	// has stopped that service.
	detached := l.leavesResources() || l.unmanaged.recent && l.mayExitUnseen()
	l.Emit(step.LeaveGroup{Why: d.why, Err: d.err, Disarm: disarm, KeepSBD: needsSBD, Detached: detached})
	for _, t := range l.shutdown {
		l.Emit(step.Reply{Token: t})
	}
	l.shutdown = nil
	l.Input(fsa.InTerminate, d.why)
}

// mayMissArrivalWithSBD reports whether this node must keep watching the SBD disks after it leaves, because of a
// possible live migration. A resource could migrate here unnoticed. If another partition misses this node's exit, that
// partition relies on a poison pill to stop the resource.
//
// The result is false if this controller has never held a watchdog lease. Such a controller has never been in a
// ring with quorum, so the DC cannot have planned a migration to this node.
func (l *Node) mayMissArrivalWithSBD() bool {
	return l.watchdog.resourcesMigrate && l.lease.until > 0 && l.mayExitUnseen() && l.usesSBDFencing() && l.isReliedOn(bySBD)
}

// mayExitUnseen reports whether another partition could miss this controller's exit, and then fence this node with SBD.
func (l *Node) mayExitUnseen() bool {
	return !l.hasQuorum() || l.mayHaveSBDRival() && slices.ContainsFunc(l.possibleRivals(), l.hasJoined)
}

// hasOutlastedPeers reports whether the cluster is being stopped cleanly, one node at a time, and this node is among
// the last to stop. Such a node might be unable to retract its self-fencing records. The node might have lost quorum.
// Or the CIB might refuse changes, because the stopped nodes still vote in the ring but run no CIB replicas.
//
// The result is false if any node was lost rather than stopped cleanly. To detect nodes that
// were lost before this controller started, the method also checks the node states in the CIB.
func (l *Node) hasOutlastedPeers() bool {
	onlyVotes := func(n *peer.Node) bool { return n.Ring && !n.Online() }
	hasRival := l.mayHaveSBDRival() || l.mayHaveDeviceRival(l.receivesWrites)
	lacksReplicas := slices.ContainsFunc(l.Peers.All(), onlyVotes) && l.hasValidLease() && !hasRival
	isLost := func(n *peer.Node) bool {
		r := l.Record(n)
		return r.Is(nodes.Lost) || !n.Ring && !r.ExpectedDown() && document.Get(l.NodeState(n.UUID()), "expected") == "member"
	}
	return l.isConnected() && (!l.Quorum.Quorate || lacksReplicas) && !slices.ContainsFunc(l.clusterNodes(), isLost)
}
