// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peer compares the time and memory use of our crm_simulate and Pacemaker's, by
// running them alternately on the same file. It looks for Pacemaker's program in
// $QUORATE_REAL_SIMULATE and then in $PATH, and skips all benchmarks if the program is not
// found.
//
// The measurements come from the kernel's resource accounting. A child process inherits
// the peak memory use of its parent, so this package must keep its own process small.
package peer
