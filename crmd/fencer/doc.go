// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fencer carries out one action of one fence device on this machine: it finds
// out whether the device knows the target, and repeats what fails within the time that
// the action has. Package fencing decides which device runs where.
package fencer
