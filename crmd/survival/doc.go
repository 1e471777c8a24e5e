// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package survival computes which single failures each resource survives. It considers the failure of a node, a
// ring link, a fence device, a disk and the quorum device.
//
// Each failure is simulated on a copy of the CIB, with the same code that would handle a real one: messaging/quorum
// counts the votes, crmd/fencing chooses the devices, and the scheduler runs until nothing is left to do. The
// simulation assumes that agents succeed and that node attributes do not change. The one exception is the promotion
// score that the MariaDB agents assign to the successor that they elect.
//
// The package is pure and does not modify its inputs.
package survival
