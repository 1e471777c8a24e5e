// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package classic has the commands that users of heartbeat and rgmanager know: cl_status,
// hb_standby, hb_takeover, clustat and clusvcadm, with their words and exit codes.
//
// A service is a group or primitive at the top of the CIB, other than a fence device. The
// commands move services by transient node attributes, which end with the node's restart,
// so that no forgotten constraint keeps a service from its home for good.
package classic
