// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package records is what the nodes of a cluster have on record, read through any one of
// them: the policy engine's saved inputs, the log of changes, and whether each node
// reaches a fence device.
//
// This package has the interface and the pure rules for what a user may see. Package
// keeper implements it beside the controller, whose decisions never wait for it.
package records
