// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fencing decides how a node is fenced: by which devices, in which
// order, run by which node; and keeps what became of it. It is pure: controllers
// feed it and carry its outputs out.
//
// It has two halves. Each node keeps a [Log]: the history, and which devices were
// asked and what they answered, as the group's messages tell all nodes in the same
// order. The DC has a [Coordinator] made from its log when it comes into office,
// which takes over what the last DC left (see [Coordinator.Adopt]): a node that was
// fenced is not fenced a second time because the DC that ordered it is gone.
//
// Devices are the CIB's primitives of class stonith. Where fencing-topology has
// levels for the target, all devices of a level must succeed, and the next level
// is tried after a failure; without a topology each device that can fence the
// target is a level of its own. A device is run by a node other than the target:
// first one where the device is active, then the DC, then the others; the target
// itself only where nobody else may. A device that does not answer in time is tried
// from other nodes only when all other levels have failed. A request for what is
// already under way joins it.
//
// An operation succeeds only if a device or an administrator confirms it, and it is about one incarnation of its
// target. It is withdrawn if the target reboots, or if it was requested only because the target was absent and the
// target returns. The history, which users can clear, is only for display.
package fencing
