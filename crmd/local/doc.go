// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package local implements the part of the controller that runs on every node. It joins the elected DC,
// runs the operations that the DC orders, records their results in the CIB, and leaves the cluster when the node
// shuts down. It performs no I/O.
//
// Every node applies the claim in each order to the roll call. An activation runs only with the permit of a
// granted claim (orders.go), and a live migration begins only after its target has pinned the resource (arrivals.go).
//
// It communicates with the DC only through messages, even if this node is the DC.
//
// A node writes its own resource history. If the outcome of a write is unknown, the node compares the CIB
// with its own history and writes again until they agree.
package local
