// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package health judges what the machines of a cluster say about themselves, and the state
// of the cluster. An error needs attention now; a warning will matter at the next failure.
// The package does no I/O: the caller runs [Script] on each node.
package health
