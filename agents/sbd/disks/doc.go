// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package disks does the input and output of package sbd, on block devices and on files
// of a shared file system, always past the kernel's cache.
//
// The mailboxes begin at a disk's first byte, where the program sbd has them. On a quorum
// disk they lie behind its blocks, where only Quorate finds them.
//
// A disk may hang for good, so each has a goroutine of its own that nobody waits for.
package disks
