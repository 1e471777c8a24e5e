// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package disks performs the I/O for package sbd. It works on block devices and on files
// in a shared file system, and always bypasses the page cache.
//
// The SBD data normally starts at the first byte of a disk, where the sbd program expects
// it. On a quorum disk, the SBD data comes after the quorum data, so only Quorate can find
// it.
//
// I/O on a disk can hang forever, so each disk has its own goroutine, and no caller waits
// for that goroutine to exit.
package disks
