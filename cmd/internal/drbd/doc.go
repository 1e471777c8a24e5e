// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package drbd reads the state of the kernel's DRBD driver for the metrics. It supports DRBD 9 and DRBD 8.4, which
// is the version in Debian's kernel.
//
// The state comes from the program drbdsetup, which can hang together with a disk. A [Reader] therefore runs at most
// one such process, and does not keep its caller waiting for it.
package drbd
