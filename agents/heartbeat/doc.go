// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heartbeat runs the scripts in Heartbeat's resource.d directory as resource
// agents.
//
// The parameters named 1, 2 and so on are passed as arguments before the action, as in
// "drbddisk r0 start". The output of the status action determines whether the resource is
// running, and its exit code is ignored. As in Heartbeat, a running resource is not
// started again, and a failed stop counts as successful if the status action then says that
// the resource is not running.
package heartbeat
