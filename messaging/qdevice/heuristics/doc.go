// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package heuristics runs the checks that determine whether a node is healthy enough to
// get a quorum device's vote. A check is either a program that must exit with status 0
// or a ping node that must answer. All checks run concurrently, and all must pass
// within one timeout.
//
// A ping node with several addresses is a ping group, and passes if any address
// answers. Echo requests use an unprivileged socket if the kernel allows it
// (net.ipv4.ping_group_range). Otherwise the package tries a raw socket, and then the
// ping program.
package heuristics
