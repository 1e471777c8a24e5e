// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package timeline puts what the nodes of a cluster recorded into one order of time: their
// journals, the changes of the configuration, and the saved inputs of the policy engine.
//
// It reads a report as crm_report writes it, a folder for each node. Transitions come from
// the inputs and not from the log, so they are found without a journal too. What a
// transition decided is computed again from its input, for the time that it was made at.
package timeline
