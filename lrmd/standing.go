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
	// The Detached field is true if the node has left the cluster without stopping its resources. Because the
	// resources might still be active, the SBD disk watcher then frees the node's SBD slot before the watcher
	// exits.
	Detached bool
}

// WrongSlot is returned in place of the SBD watcher's name if the watcher monitors a slot other than [Standing.Slot],
// or has not armed the watchdog yet. SBD cannot fence the node in either case. The controller must nevertheless keep
// sending health reports to the watcher.
const WrongSlot = "wrong-slot"
