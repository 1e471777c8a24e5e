// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heuristics runs the checks that determine whether a node is healthy enough to get a quorum device's
// vote. There are two kinds of checks: a program must exit with status 0, or a host must answer a ping. All checks
// run concurrently, and all must pass within one timeout.
//
// A ping check can list several addresses (a "ping group"), and passes if any of them answers. The package sends
// echo requests through an unprivileged socket if the kernel allows it (net.ipv4.ping_group_range). Otherwise the
// package tries a raw socket, and finally the ping program.
package heuristics
