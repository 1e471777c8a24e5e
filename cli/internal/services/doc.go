// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package services presents the cluster as heartbeat and rgmanager saw it: as members that run services.
//
// A service is a top-level group or a top-level primitive that is not a fence device. The commands of both stacks move
// a service by setting a transient node attribute instead of adding a permanent location preference. The attribute
// disappears when the node restarts, so the move does not last forever if the administrator forgets to undo it.
package services
