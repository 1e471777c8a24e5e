// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package records gives access, through any one node, to information that is spread over the cluster: the saved
// scheduler inputs, the log of configuration changes, and whether each node can reach a fence device.
//
// This package defines the interface and the pure rules for what a user may see. Package keeper implements the
// interface. It runs in the controller's process, but the controller never waits for it.
package records
