// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package classic implements the commands of heartbeat and rgmanager, with their original
// output and exit codes: cl_status, hb_standby, hb_takeover, clustat and clusvcadm.
//
// A service is a top-level group or primitive other than a fence device. The commands move
// services with transient node attributes, which disappear when the node restarts. Unlike
// a forgotten constraint, such an attribute cannot keep a service away from its preferred
// node forever.
package classic
