// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pacemakerd serves Pacemaker's socket pacemakerd, which sbd pings once a second to learn whether the node's
// daemons work.
//
// Each answer has a state and a timestamp. The timestamp is the time at which the daemons last passed a check, and sbd
// stops feeding its watchdog once that time is older than the watchdog's timeout. The state shutdown_complete tells sbd that
// the node has left the cluster cleanly, so that sbd keeps feeding the watchdog without the daemons.
//
// The daemons are checked only when a ping arrives. The methods of [Service] are safe for concurrent use.
package pacemakerd
