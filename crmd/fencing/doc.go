// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fencing decides which devices fence a node, in which order and from which nodes, and records the
// results. The package is pure: the controller passes events in and sends the resulting messages.
//
// Every node keeps a [Log] that holds the fencing history, the device runs and the results of those runs. A device
// run is one execution of a fence agent on one node. All nodes build the log from the same ordered messages of the
// controllers' process group ("the group").
//
// A new DC creates a [Coordinator] from its log, and takes over the previous DC's operations with
// [Coordinator.Adopt]. The loss of a DC therefore does not cause a node to be fenced twice. In an election, each
// node also reports its own device runs ([RunReport]). The new DC can thus wait for a run even if the run is
// missing from the DC's log.
//
// Devices are the primitives of class stonith in the CIB. If fencing-topology has levels for the target, all
// devices of one level must succeed. If a device fails, the next level is tried. Without a topology, each device
// that can fence the target forms its own level.
//
// The preferred node for running a device is a node on which the device's resource is started. The second choice
// is the DC, followed by the other nodes. The target runs a device itself only if no other node is allowed to. If
// a device times out, it is retried from other nodes only after all other levels have failed. If an equivalent
// operation is already in progress, a new request shares the result of that operation.
//
// A target is never switched on and off at the same time. An "on" action is refused while the target is being
// fenced. Conversely, a fencing waits for any agent that might still be running an "on" action against the target.
//
// An operation succeeds only if a device or an administrator confirms the success. Each operation applies to one
// boot of its target, so the operation is withdrawn if the target reboots. An operation is also withdrawn if its
// only reason no longer holds. For example, a target that was absent might have returned, or the target's daemons
// might work again. The fencing history is only for display, and users can clear it.
package fencing
