// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package support creates the console's support report. The report contains the saved
// scheduler inputs of all nodes and the output of crm_report on this node. crm_report runs
// with the user's permissions. The report has crm_report's layout and contains no secrets.
package support
