// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package soak runs random, overlapping faults and administrator actions against
// three booted cluster nodes and a remote node. Run it with "make soak".
//
// A round consists of one to four steps, healing, and an audit. Numbered values are
// written to the CIB throughout. The resource agent, the power switch and the steps
// append to one log outside the nodes, from which package judge checks the five
// guarantees. Each round is printed as a script that SCRIPT= plays again. A seed
// fixes the steps, but not the timing.
//
// PROVE=1 plays acts of sabotage instead, one for each guarantee, and fails unless
// the judge notices them.
package soak
