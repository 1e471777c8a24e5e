// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package support creates the console's support report. It contains what crm_report collects on
// this node with the user's permissions, and the saved scheduler inputs of all nodes. It uses
// crm_report's layout and contains no secrets.
package support
