// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
)

// This file reads the evidence that a node fences itself (see selffence.go), and keeps the records of
// the nodes that cannot do so themselves: absent nodes and nodes of older releases.

// recordsSince is the first wire version whose controllers keep their own self-fencing records.
const recordsSince = 3

// findRecord returns a node's entry in the nodes section, and the nvpair of its record. Either may be nil.
func (l *Node) findRecord(m method, uuid string) (node, set, pair *etree.Element) {
	node = document.ChildWith(document.Section(l.Root, "nodes"), "node", "id", uuid)
	for set := range document.Children(node, "instance_attributes") {
		if pair := document.ChildWith(set, "nvpair", "name", string(m)); pair != nil {
			return node, set, pair
		}
	}
	return node, nil, nil
}

// storedRecord returns the value of a node's record, or "" if it has none.
func (l *Node) storedRecord(m method, uuid string) string {
	_, _, pair := l.findRecord(m, uuid)
	return document.Get(pair, "value")
}

// recordUpdate returns the XML that changes a record, or nil if the CIB does not list the node yet.
func (l *Node) recordUpdate(key recordKey, value string) []byte {
	node, set, pair := l.findRecord(key.method, key.uuid)
	if node == nil {
		return nil
	}
	id := "nodes-" + key.uuid + "-" + string(key.method)
	update := document.New("node", "id", key.uuid)
	attrs := document.Add(update, "instance_attributes", "id", cmp.Or(document.ID(set), id+"-set"))
	document.Add(attrs, "nvpair", "id", cmp.Or(document.ID(pair), id), "name", string(key.method), "value", value)
	return document.Compact(update)
}

// reportedRecord translates a node's node_state into the value of a record. It returns
// recordUnchanged if the node_state says nothing about the method.
func (l *Node) reportedRecord(m method, uuid string) string {
	state := l.NodeState(uuid)
	watcher := document.Get(state, fencing.MailboxWatcher)
	switch {
	case m == byWatchdog && fencing.Armed(state) > 0:
		return resetTime(fencing.Armed(state), fencing.Lease(state)).String()
	case m == byWatchdog && l.HasHistory(uuid), m == bySBD && watcher == fencing.NoWatcher:
		return recordRetracted
	case m == bySBD && watcher != "":
		return recordSet
	}
	return recordUnchanged
}

// evidence returns a node's record. The node_state stands in for a record that has not been written yet.
func (l *Node) evidence(m method, uuid string) string {
	return cmp.Or(l.storedRecord(m, uuid), l.reportedRecord(m, uuid))
}

// checkSelfFencing returns an error unless there is evidence that a node fences itself by the given
// method. A node_state that says otherwise overrides the record, which an administrator may have
// restored from a backup.
func (l *Node) checkSelfFencing(m method, n *peer.Node) error {
	evidence := l.evidence(m, n.UUID())
	denied := evidence == recordRetracted || l.reportedRecord(m, n.UUID()) == recordRetracted
	switch {
	case denied && m == byWatchdog:
		return fmt.Errorf("%s has no watchdog that is armed", n.Name)
	case denied:
		return fmt.Errorf("%s does not watch the SBD disks: set SBD_DEVICE there and restart its stack", n.Name)
	case isSet(evidence):
		return nil
	case m == byWatchdog:
		return fmt.Errorf("%s has never reported an armed watchdog: start its stack, or confirm that it is down", n.Name)
	}
	return fmt.Errorf("%s has never reported that it watches the SBD disks: start its stack, or confirm that it is down", n.Name)
}

// syncPeerRecords updates the records that other nodes cannot update themselves. It reports whether
// any of those records may need an update later. Every controller does this, because the DC may
// run an older release.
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
		return l.mailbox.wanted
	}
	return fencing.WatchdogWait(l.Options) > 0 && l.whyWatchdogUnsafe() == ""
}

func (l *Node) wantedPeerRecord(m method, n *peer.Node, stored string) string {
	r := l.Record(n)
	switch version := l.Speakers.NewestOf(n.Member); {
	case r.Is(nodes.Detached) && l.Runs(n.UUID()):
		return recordRetracted
	case r.IsStopped() || r.IsFenced() && !r.AwaitsUnfencing:
		// The node runs nothing, and it has to join before it starts anything.
		if !isSet(stored) && !l.Runs(n.UUID()) && (m == bySBD || l.usesWatchdogFencing(n.Name)) {
			return recordSet
		}
	case !n.Online() || version == 0 || version >= recordsSince:
	case version > 1:
		return l.reportedRecord(m, n.UUID())
	case m == byWatchdog:
		return recordRetracted // The first release arms no watchdog.
	default:
		return recordSet // The first release cannot report whether the sbd daemon runs beside it.
	}
	return recordUnchanged
}
