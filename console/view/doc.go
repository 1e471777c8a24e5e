// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package view turns the state of a cluster into the content of the console's pages. It does no I/O.
//
// A [Picture] is derived from one CIB. A [Scene] adds other information from the node that
// serves the console: votes, pending fencing and the user's permissions. Both are
// immutable, so any number of requests may read them concurrently. All explanations and
// remedies come from pengine/explain.
package view
