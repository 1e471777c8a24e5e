// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package timeline merges the records of a cluster's nodes in chronological order: their journals,
// the configuration changes, and the saved scheduler inputs.
//
// The input is a report from crm_report, which has one directory per node. Each saved scheduler
// input becomes one transition, so the package works even without journals. To find a transition's
// actions, the scheduler is rerun on the saved input, with the clock set to the original time.
package timeline
