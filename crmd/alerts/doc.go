// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package alerts decides which alert agents to run for an event, and with which environment. An alert agent is a
// program supplied by the administrator that sends, for example, an email or an SNMP trap. Agents get the same
// environment variables as under Pacemaker, so existing agents work unchanged.
//
//	for _, call := range alerts.Read(root, now).Calls(event, now, n) { … }
package alerts
