// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heartbeat implements heartbeat's commands, with their original output and exit codes: cl_status,
// hb_standby and hb_takeover.
package heartbeat
