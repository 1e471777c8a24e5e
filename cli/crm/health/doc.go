// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package health looks for problems in a cluster. It examines the cluster status, and facts that each machine
// reports about itself. A problem that needs attention immediately is reported as an error. A problem that will
// matter only at the next failure is reported as a warning. The package does no I/O: to collect the facts, the
// caller runs [Script] on each node.
package health
