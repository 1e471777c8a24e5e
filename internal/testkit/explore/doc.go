// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package explore visits every state of a small model of a protocol. A model is a comparable state, a function that lists
// the steps from a state, and an invariant. The search is breadth-first, so a violation comes with a shortest trace.
//
// The package keeps no state between calls.
package explore
