// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package survival computes which single failures each resource survives. It considers the failure of a node, a
// ring link, a fence device, a disk and the quorum device.
//
// Each failure is simulated on a copy of the CIB, with the same code that handles real failures. Package
// messaging/quorum counts the votes, package crmd/fencing chooses the fence devices, and the scheduler runs until
// nothing is left to do.
//
// The simulation assumes that agents succeed and that node attributes do not change. Only one attribute change is
// simulated: when the MariaDB agents elect a new primary, they give it a promotion score.
//
// The package is pure and does not modify its inputs.
package survival
