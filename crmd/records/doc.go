// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package records gives access, through any one node, to information that is spread over the cluster: the saved
// scheduler inputs, the log of configuration changes, and whether each node can reach a fence device.
//
// This package defines the [Records] interface and the rules for what a user may see. It does no I/O. Package
// keeper implements the interface and runs in the controller's process, but never blocks the controller.
package records
