// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package support makes the console's report: what crm_report collects on this node with
// the user's rights, and the saved inputs of all nodes, in crm_report's layout and without secrets.
package support
