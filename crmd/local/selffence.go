// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// Watchdog fencing and SBD succeed without any answer from their target, so they need evidence that
// the target resets itself. That evidence is a self-fencing record: a permanent node attribute, one
// for each method, which says that the node runs resources only while the method works there.
//
// This file keeps the node's own records true. The node sets a record once the method works. It
// retracts the record before it turns the method off, and it starts nothing while a record is set
// whose method does not work. The file evidence.go covers the records of other nodes.

const (
	timerRecords = "self-fencing records"
	// rewriteDelay is how long to wait before a record is written again with the same value.
	rewriteDelay = time.Second
)

// A method is a way in which a node fences itself. Its value is the name of the node attribute.
type method string

const (
	byWatchdog method = "self-fence-watchdog"
	bySBD      method = "self-fence-sbd"
)

var methods = []method{byWatchdog, bySBD}

// The values of a record. A watchdog's record can also be set to a duration, which is how long the
// node may keep running after the other nodes last heard it.
const (
	recordSet       = "true"
	recordRetracted = "false"
	recordUnchanged = "" // it is not known yet whether the method works
)

func isSet(record string) bool {
	_, err := time.ParseDuration(record)
	return err == nil || record == recordSet
}

type selfFencing struct {
	timerSet bool
	// reliedOn holds the methods by which other nodes may consider this node fenced.
	reliedOn map[method]bool
	writes   map[recordKey]*recordWrite // the latest write of each record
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
}

// SyncRecords updates the self-fencing records in the CIB, and continues a departure that waits
// for them. It must be called for every quorum view.
func (l *Node) SyncRecords() {
	if l.Root == nil {
		return
	}
	l.syncOwnRecord(byWatchdog, l.wantedWatchdogRecord())
	l.syncOwnRecord(bySBD, l.wantedSBDRecord())
	inUse := l.syncPeerRecords() || l.isReliedOn(byWatchdog) || l.isReliedOn(bySBD)
	if inUse && !l.records.timerSet {
		l.records.timerSet = true
		l.Emit(step.SetTimer{Name: timerRecords, At: l.Now.Mono + feedInterval})
	}
	l.continueDeparture()
}

// isReliedOn reports whether other nodes may consider this node fenced by the given method.
func (l *Node) isReliedOn(m method) bool {
	return l.records.reliedOn[m] || isSet(l.evidence(m, l.uuid))
}

func (l *Node) syncOwnRecord(m method, wanted string) {
	stored := l.storedRecord(m, l.uuid)
	if wanted == recordUnchanged && stored == recordRetracted {
		wanted = stored
	}
	l.records.reliedOn[m] = l.isReliedOn(m) || isSet(wanted)
	key := recordKey{m, l.uuid}
	switch last := l.records.writes[key]; {
	case wanted == recordUnchanged || !l.records.reliedOn[m]:
	case isSet(wanted):
		if stored != wanted || last != nil && last.value == recordRetracted {
			l.writeRecord(key, wanted)
		}
	case stored != recordRetracted || !l.isAcknowledged(last):
		l.writeRecord(key, recordRetracted)
	case l.lease.from <= last.endedAt:
		// The CIB also acknowledges writes in a partition without quorum, and the quorum view
		// may lag. A lease that began after the write shows that the ring had not changed.
		l.requestEcho()
	default:
		l.records.reliedOn[m] = false
		delete(l.records.writes, key)
	}
}

// isAcknowledged reports whether w is a retraction that succeeded in the current ring, which has quorum.
func (l *Node) isAcknowledged(w *recordWrite) bool {
	return w != nil && w.value == recordRetracted && w.ok &&
		l.hasQuorum() && w.ring == l.Quorum.Ring && l.Ring.Seq <= w.ring.Seq
}

func (l *Node) hasQuorum() bool { return l.isConnected() && l.Quorum.Quorate }

// writeRecord writes a record, unless that has to wait. Records are written only with quorum,
// because a merge would discard the change.
func (l *Node) writeRecord(key recordKey, value string) {
	last := l.records.writes[key]
	if last != nil && (!last.ended || last.value == value && l.Now.Mono < last.endedAt+rewriteDelay) {
		return
	}
	update := l.recordUpdate(key, value)
	if update == nil || !l.hasQuorum() || l.Stale || l.joined == 0 && !l.isDetaching() {
		return
	}
	w := &recordWrite{value: value, ring: l.Quorum.Ring}
	l.records.writes[key] = w
	l.emitWrite(step.Write{
		Req:     cib.Request{Op: cib.OpModify, Section: "nodes", Data: update},
		Durable: key.uuid == l.uuid && value == recordRetracted,
	}, func(_ cib.Version, err error) {
		w.ended, w.endedAt, w.ok = true, l.Now.Mono, err == nil
		l.SyncRecords()
	})
}

// whyNotProtected returns why this node must not start or promote resources yet, or "" if it may.
// A node without quorum cannot retract a record, and no-quorum-policy decides what it starts.
func (l *Node) whyNotProtected() string {
	switch {
	case !l.Quorum.Quorate:
	case !l.isArmed() && l.isReliedOn(byWatchdog):
		return "the other nodes rely on the watchdog of " + l.name + ", which is not armed"
	case !l.isWatchingSBD() && l.isReliedOn(bySBD):
		return "the other nodes rely on " + l.name + " to watch the SBD disks, which it does not"
	}
	return ""
}
