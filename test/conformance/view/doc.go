// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package view normalizes the output of crm_simulate so that two implementations can be compared.
// It ignores white space, the IDs of graph elements and the order of unordered items, as the
// conformance corpus does.
package view
