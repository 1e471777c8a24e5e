// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heartbeat runs the scripts in Heartbeat's resource.d directory as resource
// agents.
//
// The parameters named 1, 2 and so on are passed as arguments before the action, as in "drbddisk r0 start".
// Whether the resource is running is determined mainly from the output of the status action. The exit code of that
// action matters only for a few kinds of output. As in Heartbeat, a running resource is not started again. Also as
// in Heartbeat, a failed stop counts as successful if the status action then says that the resource is not
// running.
package heartbeat
