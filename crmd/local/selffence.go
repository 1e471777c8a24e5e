// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// Watchdog fencing and SBD fencing report success without any answer from the target, so they
// need evidence that the target will reset itself. That evidence is called a self-fencing
// record. It is a permanent node attribute, and there is one for the watchdog and one for SBD.
// By setting it, a node promises to run resources only while that self-fencing method works.
//
// This file keeps the self-fencing records accurate. A node sets its record once the
// self-fencing method works, and retracts the record before turning the method off. If a
// record is set but the method does not work, the node starts no resources. Each node also
// maintains the records of absent nodes.
//
// A node can still be obliged to reset itself after it has retracted its record. Nodes that
// receive no CIB writes may go on relying on the old record, or on an old watchdog timeout.
// This obligation must survive a restart of the controller, so the node stores it in a second
// permanent attribute, called the promise. The node writes the promise together with its
// record, and keeps the promise set until the retraction is complete. No other node reads or
// writes the promise.

const (
	timerRecords = "self-fencing records"
	// rewriteDelay is how long to wait before a record is written again with the same value.
	rewriteDelay = time.Second
)

type selfFencing struct {
	timerSet bool
	// reliedOn holds the self-fencing methods that other nodes may expect this node to use.
	reliedOn map[method]bool
	// hasRetracted holds the methods whose records this controller has retracted completely at least once.
	hasRetracted map[method]bool
	writes       map[recordKey]*recordWrite // the latest write of each record
	inUse        bool                       // some node has a self-fencing record, or might get one
}

type recordKey struct {
	method method
	uuid   string
}

type recordWrite struct {
	value   string
	ring    messaging.RingID // the ring in which the write began
	ended   bool
	endedAt time.Duration
	ok      bool
	witness retractionWitness
}

// SyncRecords updates the self-fencing records in the CIB. It must be called after each quorum view,
// each echo, and each answer from the executor about the watchdog or the SBD disks.
func (l *Node) SyncRecords() {
	if l.Root == nil {
		return
	}
	l.noteUnseenNodes()
	l.noteSharedQuorumPolicy()
	l.syncOwnRecord(byWatchdog, l.wantedWatchdogRecord())
	l.syncOwnRecord(bySBD, l.wantedSBDRecord())
	l.records.inUse = l.syncPeerRecords() || l.isReliedOn(byWatchdog) || l.isReliedOn(bySBD)
	if l.records.inUse && !l.records.timerSet {
		l.records.timerSet = true
		l.Emit(step.SetTimer{Name: timerRecords, At: l.Now.Mono + feedInterval})
	}
}

func (l *Node) syncOwnRecord(m method, wanted string) {
	stored := l.storedRecord(m, l.uuid)
	if wanted == recordUnchanged && stored == recordRetracted {
		wanted = stored
	}
	l.records.reliedOn[m] = l.isReliedOn(m) || isSet(wanted)
	key := recordKey{m, l.uuid}
	switch last := l.records.writes[key]; {
	case !l.records.reliedOn[m]:
		l.endPromise(m)
	case wanted == recordUnchanged:
	case isSet(wanted):
		if stored != wanted || l.storedPromise(m) != l.wantedPromise(m) || last != nil && last.value == recordRetracted {
			l.writeRecord(key, wanted)
		}
	case stored != recordRetracted || !l.isAcknowledged(last):
		l.writeRecord(key, recordRetracted)
	case m == bySBD && l.mayHaveSBDRival(), l.mayHaveUninformedRival(l.receivesWrites):
		// Keep the watchdog armed or the SBD disks watched. Another partition may not have seen the retraction, and may
		// still rely on this node to fence itself.
	case l.mayHaveUninformedRival(func(p *peer.Node) bool { return l.hasSeen(&last.witness, p) }):
		l.askWhoHasSeen(&last.witness) // Ask directly, because a peer takes several seconds to report a CIB outage.
	case l.lease.from <= last.endedAt:
		// The self-fencing record has been retracted in this node's CIB, but the other nodes might not have seen
		// the retraction. The CIB accepts writes without quorum, and this node might not know yet that it has lost
		// quorum. Wait for a watchdog lease that began after the write. Such a lease proves that the ring was
		// still intact at the time of the write.
		l.requestEcho()
	default:
		l.records.reliedOn[m], l.records.hasRetracted[m] = false, true
		delete(l.records.writes, key)
		l.endPromise(m)
	}
}

// wantedPromise returns the value that this node's promise attribute should have. A promise
// takes the same values as a self-fencing record, except that a duration stands for the
// watchdog's timeout.
//
// A node that leaves with active resources retracts its promise at once. It does so even if other nodes might miss the
// retraction; see [Node.mayHaveVotingRival].
func (l *Node) wantedPromise(m method) string {
	timeout := cmp.Or(l.watchdog.armed, l.watchdog.promised)
	switch {
	case !l.records.reliedOn[m] || l.isDetaching():
		return recordRetracted
	case m == byWatchdog && timeout > 0:
		return timeout.String()
	}
	return recordSet
}

// endPromise retracts the promise in the CIB. Call it once no node relies on this node's record.
func (l *Node) endPromise(m method) {
	if isSet(l.storedPromise(m)) {
		l.writeRecord(recordKey{m, l.uuid}, recordRetracted)
	}
}

// OnRetractionSeen handles a peer's reply to a request for its CIB version. The reply can confirm that the peer has
// seen the retraction of this node's self-fencing records.
func (l *Node) OnRetractionSeen(from messaging.MemberID, a *wire.Answer) {
	for _, m := range methods {
		if w := l.records.writes[recordKey{m, l.uuid}]; w != nil && w.witness.noteAnswer(from, a) {
			l.SyncRecords()
		}
	}
}

// isAcknowledged reports whether the CIB write w has successfully retracted a self-fencing record. The write
// counts only if it was made in the current ring and that ring has quorum.
func (l *Node) isAcknowledged(w *recordWrite) bool {
	return w != nil && w.value == recordRetracted && w.ok &&
		l.hasQuorum() && w.ring == l.Quorum.Ring && l.Ring.Seq <= w.ring.Seq
}

// writeRecord writes a self-fencing record to the CIB, or does nothing if the write must wait. For
// example, the write waits for quorum, because a change without quorum is discarded when the
// partitions merge.
func (l *Node) writeRecord(key recordKey, value string) {
	last := l.records.writes[key]
	if last != nil && (!last.ended || last.value == value && l.Now.Mono < last.endedAt+rewriteDelay) {
		return
	}
	update := l.recordUpdate(key, value, l.wantedPromise(key.method))
	if update == nil || !l.hasQuorum() || l.Stale || l.joined == 0 && !l.isDetaching() {
		return
	}
	w := &recordWrite{value: value, ring: l.Quorum.Ring}
	l.records.writes[key] = w
	l.emitWrite(step.Write{
		Req:     cib.Request{Op: cib.OpModify, Section: "nodes", Data: update},
		Durable: (key.uuid == l.uuid || l.departure != nil) && value == recordRetracted,
	}, func(v cib.Version, err error) {
		w.ended, w.endedAt, w.ok = true, l.Now.Mono, err == nil
		w.witness.version = cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}
		l.SyncRecords()
	})
}

// whyNotProtected returns why this node must not start or promote resources yet, or "" if it
// may.
//
// A node with quorum refuses starts if the other nodes rely on a self-fencing method that does
// not work on this node.
//
// A node without quorum follows no-quorum-policy instead, because such a node cannot retract its self-fencing records.
// It still refuses starts in three cases:
//
//   - The node's watchdog is armed or is going to be armed.
//   - The policy is "ignore", fencing is enabled, and the other nodes expect this node's watchdog to be armed. If they
//     get quorum without this node, they consider it fenced after a wait.
//   - The policy is "ignore", and this node does not watch the SBD disks although the other nodes expect it to. The
//     node could then start every resource, and a poison pill would not stop it.
func (l *Node) whyNotProtected() string {
	ignoresQuorum := l.Options.Text("no-quorum-policy") == "ignore"
	sbdIgnoresQuorum := ignoresQuorum && l.usesSBDFencing() && l.mailbox.addressed
	switch {
	case !l.Quorum.Quorate && (l.watchdog.armed > 0 || l.wantedTimeout() > 0 && !l.watchdog.hasFailed()):
		return l.name + " uses watchdog fencing and has no quorum"
	case !l.Quorum.Quorate && ignoresQuorum && l.Options.Bool("stonith-enabled") && l.isReliedOn(byWatchdog):
		return "the absent nodes rely on the watchdog of " + l.name +
			", but watchdog fencing does not work without quorum: " +
			"if the absent nodes are off and will stay off, set stonith-enabled=false"
	case !l.Quorum.Quorate && !sbdIgnoresQuorum:
	case l.Quorum.Quorate && !l.isArmed() && l.isReliedOn(byWatchdog):
		return "the other nodes rely on the watchdog of " + l.name + ", which is not armed"
	case !l.isWatchingSBD() && l.isReliedOn(bySBD):
		return "the other nodes rely on " + l.name + " to watch the SBD disks, but that node is not watching them"
	}
	return ""
}

// syncPeerRecords updates the self-fencing records of absent nodes. It reports whether any record of another node
// might need an update later. Every controller calls this method, because one that is leaving may have to retract a
// record; see [Node.retractsOnDeparture].
func (l *Node) syncPeerRecords() (inUse bool) {
	for _, m := range methods {
		inUse = inUse || l.isEnabled(m)
		for _, n := range l.Peers.All() {
			stored := l.storedRecord(m, n.UUID())
			if n.ID == l.Cfg.Self || !isSet(stored) && !l.isEnabled(m) {
				continue
			}
			inUse = true
			wanted := l.wantedPeerRecord(m, n, stored)
			if wanted != recordUnchanged && wanted != stored {
				l.writeRecord(recordKey{m, n.UUID()}, wanted)
			}
		}
	}
	return inUse
}

func (l *Node) isEnabled(m method) bool {
	if m == bySBD {
		return l.usesSBDFencing()
	}
	return l.canUseWatchdogs()
}

func (l *Node) wantedPeerRecord(m method, n *peer.Node, stored string) string {
	r := l.Record(n)
	switch {
	case l.hasLeftResourcesBehind(n), m == byWatchdog && l.retractsOnDeparture(n), isSet(stored) && l.wasUnseenInMaintenance(n):
		return recordRetracted
	case r.IsStopped() || r.IsFenced() && !r.AwaitsUnfencing:
		// The node is absent and runs nothing. It is safe to set the node's self-fencing record, because the node has
		// to join the cluster before it starts any resource.
		if !isSet(stored) && !l.Runs(n.UUID()) && (m == bySBD || l.usesWatchdogFencing(n.Name)) {
			return recordSet
		}
	}
	return recordUnchanged
}
