// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmmon implements crm_mon. It shows the cluster status as text, HTML or XML, either once or
// continuously. Its options, output and exit codes are compatible with Pacemaker's crm_mon.
package crmmon
