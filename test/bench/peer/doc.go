// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peer compares our crm_simulate with Pacemaker's in run time and memory use. It runs the
// two programs alternately on the same file. It looks for Pacemaker's program in
// the directory for outside software and then in $PATH, and skips all benchmarks if the program is not found.
//
// The measurements come from the kernel's resource accounting. The peak memory use that the kernel reports for a
// child process is never lower than that of the parent process. The benchmark process itself must therefore use
// little memory.
package peer
