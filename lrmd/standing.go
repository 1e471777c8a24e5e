// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

// A Standing is the controller's report on the health of its node. It is sent to the
// node's SBD disk watcher.
type Standing struct {
	// The Sound field is true if the node currently has quorum and is not being fenced.
	Sound bool
	// The Left field is true if the node has left the cluster cleanly.
	Left bool
	// Slot is the SBD slot to which fence devices send this node's poison pills, or "" if it is unknown.
	Slot string
}

// WrongSlot replaces the name of the SBD disk watcher in the answer to a [Standing] if the watcher reads
// a different slot. The watcher still needs the reports, but cannot fence the node.
const WrongSlot = "wrong-slot"
