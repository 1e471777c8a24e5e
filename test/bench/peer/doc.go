// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peer compares the time and memory use of our crm_simulate and Pacemaker's, by
// running them alternately on the same file. It looks for Pacemaker's program in
// $QUORATE_REAL_SIMULATE and then in $PATH, and skips all benchmarks if the program is not
// found.
//
// The measurements come from the kernel's resource accounting. The kernel reports a child's peak
// memory use as at least that of its parent. The benchmark process must therefore stay small.
package peer
