// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package timeline merges the records of a cluster's nodes in chronological order: their journals,
// the configuration changes, and the saved scheduler inputs.
//
// The package reads a report from crm_report, which has one directory per node. It creates one transition for each
// saved scheduler input, so it works even if the report has no journals.
//
// A transition's decisions come from the record in its saved input. If the input has none, the package runs the
// scheduler on it again, and takes care that masked secrets do not look like changed parameters. In both cases the
// DC's log, if there is one, tells which of the decisions were acted on.
//
// Different transitions can be used concurrently. One transition cannot.
package timeline
