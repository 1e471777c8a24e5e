// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package soak runs random, overlapping faults and administrator actions against three
// booted cluster nodes and a remote node. Run it with "make soak".
//
// The test proceeds in rounds. Each round injects one to four faults or actions, repairs
// the cluster, and checks the result. Numbered values are written to the CIB throughout.
// The resource agent, the power switch and the fault injector all append to one log
// outside the nodes. Package judge reads that log and checks the cluster's five
// guarantees.
//
// Each round is printed as a script, which can be replayed with SCRIPT=. A seed determines
// the faults, but not their exact timing.
//
// With PROVE=1, the test instead violates each guarantee on purpose, and fails unless
// package judge detects every violation.
package soak
