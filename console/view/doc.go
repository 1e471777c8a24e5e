// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package view turns the state of a cluster into what the console's pages say. It is pure.
//
// A [Picture] is what one CIB shows. A [Scene] adds what the answering node knows besides:
// votes, fencing under way, the user's rights. Neither changes once it is made, so any
// number of requests may read them. Causes and remedies come from pengine/explain alone.
package view
