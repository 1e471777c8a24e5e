// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package classic implements the commands of heartbeat and rgmanager, with their original
// output and exit codes: cl_status, hb_standby, hb_takeover, clustat and clusvcadm.
//
// A service is a top-level group or a top-level primitive that is not a fence device. The commands move a service
// by setting a transient node attribute instead of adding a permanent location preference. The attribute
// disappears when the node restarts, so the move does not last forever if the administrator forgets to undo it.
package classic
