// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package view holds a controller's view of the cluster: the nodes, the ring and its quorum, the DC, and the CIB.
// Package crmd/core keeps the view up to date. The packages crmd/local and crmd/dc read it and emit their actions
// through it. The package has no clock and does no I/O.
package view
