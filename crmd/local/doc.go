// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package local implements the part of the controller that runs on every node. It joins the elected DC,
// runs the operations that the DC orders, records their results in the CIB, runs fence devices, and leaves
// the cluster when the node shuts down. It performs no I/O.
//
// It communicates with the DC only through messages, even if this node is the DC.
//
// A node writes its own resource history. If the outcome of a write is unknown, the node compares the CIB
// with its own history and writes again until they agree.
package local
