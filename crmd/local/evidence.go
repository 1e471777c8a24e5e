// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file reads self-fencing records, the node attributes which state that a node resets itself through a watchdog or
// SBD. The file selffence.go explains and writes them.

// A method is a way in which a node fences itself. Its value is the name of the node attribute.
type method string

const (
	byWatchdog method = "self-fence-watchdog"
	bySBD      method = "self-fence-sbd"
)

var methods = []method{byWatchdog, bySBD}

// These are the values of a self-fencing record. For a watchdog, the value can be a duration instead of "true". The
// duration is how long the node may keep running after the other nodes last heard from it.
const (
	recordSet       = "true"
	recordRetracted = "false"
	recordUnchanged = "" // it is not known yet whether the method works
)

func isSet(record string) bool {
	_, err := time.ParseDuration(record)
	return err == nil || record == recordSet
}

// clusterNodes returns the known peers, followed by the cluster nodes that only the CIB lists. Such a node can be
// missing from the peer cache for two reasons: the ring has not reported its nodes yet, or another node has the same
// name.
func (l *Node) clusterNodes() []*peer.Node {
	list := l.Peers.All()
	for entry := range document.Children(document.Section(l.Root, "nodes"), "node") {
		id, err := strconv.ParseUint(document.ID(entry), 10, 32)
		if err == nil && document.Get(entry, "type") != "remote" && l.Peers.Find(messaging.NodeID(id)) == nil {
			list = append(list, &peer.Node{ID: messaging.NodeID(id), Name: document.Get(entry, "uname")})
		}
	}
	return list
}

// findNodeAttribute looks up a permanent attribute in the CIB's nodes section. It returns the node
// element, the attribute set and the nvpair. A missing element is nil.
func (l *Node) findNodeAttribute(name, uuid string) (node, set, pair *etree.Element) {
	node = document.ChildWith(document.Section(l.Root, "nodes"), "node", "id", uuid)
	for set := range document.Children(node, "instance_attributes") {
		if pair := document.ChildWith(set, "nvpair", "name", name); pair != nil {
			return node, set, pair
		}
	}
	return node, nil, nil
}

// nodeAttribute returns the value of a permanent node attribute, or "" if the node does not have it.
func (l *Node) nodeAttribute(name, uuid string) string {
	_, _, pair := l.findNodeAttribute(name, uuid)
	return document.Get(pair, "value")
}

// storedRecord returns the value of a node's self-fencing record, or "" if the node has none.
func (l *Node) storedRecord(m method, uuid string) string { return l.nodeAttribute(string(m), uuid) }

// promiseAttr returns the name of the node attribute that holds a node's promise to fence itself by method m.
func (m method) promiseAttr() string { return string(m) + "-promise" }

// storedPromise returns the value of this node's promise in the CIB, or "" if there is none.
func (l *Node) storedPromise(m method) string { return l.nodeAttribute(m.promiseAttr(), l.uuid) }

// inheritedPromise returns this node's promise to fence itself by method m, as stored in the
// CIB. If this controller has already retracted the promise, inheritedPromise returns
// recordRetracted instead, because the CIB can briefly still show the old value.
func (l *Node) inheritedPromise(m method) string {
	if l.records.hasRetracted[m] {
		return recordRetracted
	}
	return l.storedPromise(m)
}

// inheritedTimeout returns the watchdog timeout that an earlier controller has promised, or 0.
func (l *Node) inheritedTimeout() time.Duration {
	timeout, _ := time.ParseDuration(l.inheritedPromise(byWatchdog)) // A value that is not a duration counts as 0.
	return timeout
}

// recordUpdate returns the XML that changes a self-fencing record. For this node's own record, the XML also updates
// the promise. The result is nil if the CIB does not list the node yet.
func (l *Node) recordUpdate(key recordKey, value, promise string) []byte {
	if node, _, _ := l.findNodeAttribute(string(key.method), key.uuid); node == nil {
		return nil
	}
	update, prefix := document.New("node", "id", key.uuid), "nodes-"+key.uuid+"-"
	add := func(name, value string) {
		_, set, pair := l.findNodeAttribute(name, key.uuid)
		setID := cmp.Or(document.ID(set), prefix+string(key.method)+"-set")
		attrs := document.ChildWith(update, "instance_attributes", "id", setID)
		if attrs == nil {
			attrs = document.Add(update, "instance_attributes", "id", setID)
		}
		document.Add(attrs, "nvpair", "id", cmp.Or(document.ID(pair), prefix+name), "name", name, "value", value)
	}
	add(string(key.method), value)
	if key.uuid == l.uuid {
		add(key.method.promiseAttr(), promise)
	}
	return document.Compact(update)
}

// reportedRecord derives the value of a node's self-fencing record from its node_state element. It
// returns recordUnchanged if the element says nothing about the self-fencing method m.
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

// evidence returns the value of a node's self-fencing record. If the record has not been written
// yet, the value is derived from the node_state element.
func (l *Node) evidence(m method, uuid string) string {
	return cmp.Or(l.storedRecord(m, uuid), l.reportedRecord(m, uuid))
}

// checkSelfFencing returns an error unless there is evidence that node n resets itself by
// method m. The usual evidence is the node's self-fencing record. The record can still be set
// although the node no longer resets itself, so it is not trusted in these cases:
//
//   - The node_state element contradicts the record. The record might come from an old backup.
//   - The node has shut down cleanly without stopping its resources.
//   - The node has been absent ever since the cluster started, and the cluster was in maintenance mode for part of
//     that time.
func (l *Node) checkSelfFencing(m method, n *peer.Node) error {
	if m == byWatchdog && !n.Configured && n.ID != l.Cfg.Self {
		// A node that was removed from the nodelist may still be using the old nodelist. That node may believe that it
		// has quorum, and keep feeding its watchdog.
		return notInNodelist(n.Name)
	}
	reported := l.reportedRecord(m, n.UUID())
	if m == byWatchdog && reported == recordRetracted && l.isWaitingToArm(n.UUID()) {
		reported = recordUnchanged
	}
	evidence := cmp.Or(l.storedRecord(m, n.UUID()), reported)
	denied := evidence == recordRetracted || reported == recordRetracted ||
		n.ID != l.Cfg.Self && (l.hasLeftResourcesBehind(n) || l.unmanaged.unseen[n.UUID()])
	switch {
	case denied && m == byWatchdog:
		return fmt.Errorf("%s does not appear to have an armed watchdog: start the cluster on that node, "+
			"or confirm that it is down with stonith_admin --confirm", n.Name)
	case denied:
		return fmt.Errorf("%s does not watch the SBD disks. If the node is online, check SBD_DEVICE and the slot name there, "+
			"and restart quorate.target. Otherwise, start the cluster on that node, "+
			"or confirm that it is down with stonith_admin --confirm", n.Name)
	case isSet(evidence):
		return l.checkClientTarget(n)
	case m == byWatchdog:
		return fmt.Errorf("there is no record that %s arms a watchdog: start the cluster on that node, "+
			"or confirm that it is down with stonith_admin --confirm", n.Name)
	}
	return fmt.Errorf("there is no record that %s watches the SBD disks: start the cluster on that node, "+
		"or confirm that it is down with stonith_admin --confirm", n.Name)
}

// checkClientTarget returns an error if a client has asked to fence a node that has stopped its cluster stack. Such a
// node does not reset itself. Its self-fencing records are still set, but they promise a reset only while the node runs
// resources. The client, however, might need a real reset, for example to end a program that runs outside the cluster.
func (l *Node) checkClientTarget(n *peer.Node) error {
	isStopped := !n.Ring && l.Record(n).Is(nodes.Stopped, nodes.Detached) && !l.wasFenced(n)
	if !isStopped || !l.Fences.ClientAsks(n.Name, func(string) bool { return true }) {
		return nil
	}
	return fmt.Errorf("%s has stopped its cluster stack, so it will not reset itself; "+
		"switch it off, and run stonith_admin --confirm %[1]s", n.Name)
}

// isWaitingToArm reports whether a node runs no resources and has not tried to arm its watchdog yet. This happens if
// the node has never had quorum, or joined while the configuration was empty. The node's self-fencing record is valid
// even so, because the record promises an armed watchdog only while the node runs resources.
func (l *Node) isWaitingToArm(uuid string) bool {
	return document.Get(l.NodeState(uuid), fencing.WatchdogNote) == "" && !l.Runs(uuid) && !l.IsMigrationTarget(uuid)
}

// hasDetached reports whether a node's controller has exited cleanly, possibly leaving resources active. It also
// consults the CIB, because that node's controller may have exited before the local controller started.
func (l *Node) hasDetached(n *peer.Node) bool {
	r := l.Record(n)
	return r.Is(nodes.Detached) || r.Is(nodes.Unknown, nodes.Pending) && document.Get(l.NodeState(n.UUID()), "expected") == "down"
}

// wasFenced reports whether node p was fenced and has not joined since. If p left before the
// local controller started, the local controller cannot have seen the fencing, so wasFenced
// consults the CIB.
func (l *Node) wasFenced(p *peer.Node) bool {
	r := l.Record(p)
	return r.WasFenced() || !l.Nodes.Get(l.uuid).SawLeave(r) && l.ShowsFenced(p)
}

// hasLeftResourcesBehind reports whether a node has left cleanly although resources may still be active on it. Such a
// node no longer fences itself.
func (l *Node) hasLeftResourcesBehind(n *peer.Node) bool {
	r, detached := l.Record(n), l.hasDetached(n)
	return detached && l.Runs(n.UUID()) || (detached || r.ExpectedDown() && !r.IsFenced()) && l.IsMigrationTarget(n.UUID())
}

// hasCurrentRecords reports whether the self-fencing records in this node's CIB are recent enough for the fencing
// order f. The records can be out of date if this node's CIB daemon was down or hung. The target of the order
// might have retracted its record during that time.
func (l *Node) hasCurrentRecords(f *wire.FenceRun) bool {
	return !l.Stale && l.hasConfigurationOf(f) && !l.mayLackWrites()
}

// isReliedOn reports whether other nodes may rely on this node to fence itself by method m.
func (l *Node) isReliedOn(m method) bool {
	return l.records.reliedOn[m] || isSet(l.evidence(m, l.uuid)) || isSet(l.inheritedPromise(m))
}

// timeoutOf returns the timeout that a node's watchdog is assumed to have.
func (l *Node) timeoutOf(uuid string) time.Duration {
	return max(fencing.WatchdogWait(l.Options)/2, fencing.Armed(l.NodeState(uuid)))
}

// waitWith returns how long a node must wait for the target's watchdog to reset the target. The argument ownLease is
// the length of the waiting node's watchdog lease. While the ring timeouts are being changed, the target's lease can
// have a different length. The method uses the longer of the two leases.
func (l *Node) waitWith(target string, ownLease time.Duration) time.Duration {
	recorded, _ := time.ParseDuration(l.storedRecord(byWatchdog, target)) // a value that is not a duration counts as 0
	return max(recorded, resetTime(l.timeoutOf(target), max(ownLease, fencing.Lease(l.NodeState(target)))))
}

// resetTime returns how long to wait for the reset of a node with the given watchdog timeout and lease.
func resetTime(timeout, lease time.Duration) time.Duration {
	return max(2*timeout, lease+feedDelay+timeout)
}

// notInNodelist returns the error for an attempt to use watchdog fencing on a node that is not in the nodelist.
func notInNodelist(name string) error {
	return fmt.Errorf("watchdog fencing works only for cluster nodes, and %s is not in the nodelist of corosync.conf: "+
		"if that node is down, run stonith_admin --confirm %[1]s", name)
}
