// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package timeline merges the records of a cluster's nodes in chronological order: their journals,
// the configuration changes, and the saved scheduler inputs.
//
// It reads a report written by crm_report, which has one directory per node. Transitions are found
// from the saved inputs rather than from the log, so no journal is needed. A transition's decisions
// are recomputed from its input, using its original time.
package timeline
