// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"time"
)

// A node's self-fencing record shows only what its own partition knows. Nodes that receive no CIB writes may go on
// relying on a record that has been retracted, or on a watchdog timeout that the options no longer ask for. This file
// passes that obligation on to the node's next controller, even across a reboot.
//
// Whenever a node writes its own record, it also writes a second permanent attribute, called the promise. The promise
// stays set until the retraction of the record is complete. Only the node itself reads or writes it.

// promiseAttr returns the name of the node attribute that holds a node's promise to fence itself by method m.
func (m method) promiseAttr() string { return string(m) + "-promise" }

// wantedPromise returns the value that this node's promise should have. The values are those of a record, except that a
// duration is the timeout of the watchdog.
//
// A node that leaves with active resources ends its promise at once, because it does not wait for uninformed nodes
// either; see [Node.mayHaveVotingRival].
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

// storedPromise returns the value of this node's promise in the CIB, or "" if there is none.
func (l *Node) storedPromise(m method) string { return l.nodeAttribute(m.promiseAttr(), l.uuid) }

// inheritedPromise returns the stored promise, unless this controller has completed a retraction. The CIB may show the
// promise for a moment after that.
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

// endPromise retracts the promise in the CIB. Call it once no node relies on this node's record.
func (l *Node) endPromise(m method) {
	if isSet(l.storedPromise(m)) {
		l.writeRecord(recordKey{m, l.uuid}, recordRetracted)
	}
}
