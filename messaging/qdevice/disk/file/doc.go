// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package file implements a quorum disk on a file or block device. It runs the state machine of
// package disk, and serves as the messaging engine's quorum device.
//
// It uses two goroutines. One owns the state machine and the timers, and withdraws the vote on time
// even if the disk hangs. The other performs the I/O, with O_DIRECT, and may block for
// as long as the disk hangs.
package file
