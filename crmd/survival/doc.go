// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package survival computes which single failures each resource survives: that of a node,
// of a link of the ring, of a fence device, of a disk, and of the arbitration device.
//
// Each failure is played through on a copy of the CIB by the code that would handle the
// real one: messaging/quorum counts the votes, crmd/fencing chooses devices, and the policy
// engine decides until nothing is left to do. Agents are assumed to succeed, and node
// attributes to stay as they are, but for the promotion score that MariaDB's agents give
// to the successor they elect.
//
// The package is pure, and changes none of its inputs.
package survival
