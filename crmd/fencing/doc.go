// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fencing describes fence devices, their levels, and the operations that use them. It is pure.
//
// Devices are the primitives of class stonith in the CIB. If fencing-topology has levels for the target, all devices of one
// level must succeed. Without a topology, each device that can fence the target forms its own level.
//
// A [Request] begins an operation. The DC turns it into one [Job] after another, until a job succeeds or [Attempts] has
// nothing left. A job is one level on one node, its runner. The runner announces the job's [Status], and itself sends the
// [Event] of a success, so a job outlasts the DC that ordered it. Every node keeps a [Log] of those messages.
package fencing
