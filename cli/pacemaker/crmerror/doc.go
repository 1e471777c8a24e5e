// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmerror implements crm_error, which explains the numeric codes that Pacemaker's tools,
// libraries and logs report.
package crmerror
