// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package timeline merges the records of a cluster's nodes in chronological order: their journals,
// the configuration changes, and the saved scheduler inputs.
//
// The package reads a report from crm_report, which has one directory per node. It creates one transition for each
// saved scheduler input, so it works even if the report has no journals. To find a transition's actions, the
// package runs the scheduler on the saved input again, with the clock set to the time of the original run.
package timeline
