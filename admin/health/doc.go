// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package health answers the question whether a cluster is all right. It is the only source of the findings that
// "quorate check", "crm cluster health", "quorate doctor" and the console report.
//
// The package is pure. The caller collects an [Observation], and [Check] judges it. A problem with one cause gives one
// finding, even if it shows on several nodes.
package health
