// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package health checks the facts that a cluster's machines report about themselves, and the
// cluster status. An error needs attention now, and a warning will matter at the next failure. The
// package does no I/O: the caller runs [Script] on each node.
package health
