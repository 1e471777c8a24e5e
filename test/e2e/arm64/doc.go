// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package arm64 tests the build for arm64 under qemu-user, in the full tier.
//
// The programs start each other, so the kernel has to know the emulator. Each test therefore runs in its own user
// namespace, which has its own table of binary formats since Linux 6.7. The machine's table is never changed.
//
// The emulator translates instructions and system calls. It does not show the weaker memory ordering of real
// processors, and it cannot run under the system call filters of the units.
package arm64
