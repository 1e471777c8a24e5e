// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peer compares our crm_simulate with Pacemaker's in run time and memory use. It runs the
// two programs alternately on the same file. It looks for Pacemaker's program in
// $QUORATE_REAL_SIMULATE and then in $PATH, and skips all benchmarks if the program is not found.
//
// The measurements come from the kernel's resource accounting. The benchmark process itself must use little
// memory, because the kernel never reports a lower peak memory use for a child process than for its parent.
package peer
