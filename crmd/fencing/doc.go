// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fencing decides which devices fence a node, in which order and from which nodes, and records the
// results. The package is pure: the controller passes events in and sends the resulting messages.
//
// Every node keeps a [Log] of the fencing history, the device runs and their answers. A device run is one execution of
// a fence agent on one node. All nodes build the log from the same ordered messages of the controllers' process group
// ("the group"). A new DC creates a [Coordinator] from its log and takes over the previous DC's operations with
// [Coordinator.Adopt], so the loss of a DC does not cause a node to be fenced twice. Each node reports its own device
// runs in elections ([RunReport]), so a DC also waits for runs that it has not seen begin.
//
// Devices are the primitives of class stonith in the CIB. If fencing-topology has levels for the target, all
// devices of one level must succeed, and a failure moves on to the next level. Without a topology, each device
// that can fence the target forms its own level. A device runs preferably on a node where it is started, then on
// the DC, and then on the other nodes. The target runs a device itself only if no other node may. A device that
// times out is tried from other nodes only after all other levels have failed. A request that is equivalent to an
// operation in progress shares its result.
//
// A target is never switched on and off at the same time: an "on" is refused during a fencing, and a fencing waits
// for any agent that could still undo it.
//
// An operation succeeds only if a device or an administrator confirms it. Each operation applies to
// one boot of its target, so it is withdrawn if the target reboots. An operation is also withdrawn
// if its only reason has ended: the absent target has returned, or the target's daemons work again.
// The fencing history is only for display, and users can clear it.
package fencing
