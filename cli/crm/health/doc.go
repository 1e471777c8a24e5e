// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package health looks for problems in the cluster status and in the facts that the
// cluster's machines report about themselves. It reports an error for a problem that needs
// attention now, and a warning for one that will matter at the next failure. The package
// does no I/O: the caller runs [Script] on each node.
package health
