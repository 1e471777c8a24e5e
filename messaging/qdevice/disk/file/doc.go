// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package file runs the quorum disk of package disk on a file or block device, as a
// quorum device of the engine.
//
// It uses two goroutines. One owns the core and the timers, and withdraws the vote on
// time whatever the disk does. The other performs the I/O, with O_DIRECT if possible,
// and may block for as long as the disk hangs.
package file
