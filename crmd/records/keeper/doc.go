// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package keeper implements records.Records on a node. Questions for other nodes go to a
// process group of its own, which nodes of older releases are simply not in. Every member
// answers every question, so the asker knows when it has heard all.
package keeper
