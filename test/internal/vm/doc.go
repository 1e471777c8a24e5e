// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package vm runs Quorate on QEMU guests, for tests that need nodes with their own kernels.
//
// Each guest runs Debian's kernel on an emulated processor, so KVM is not needed. Guest N is named nodeN and has:
//
//   - the address 198.51.100.(10+N), on a network that exists only inside the test process;
//   - a hardware watchdog, /dev/watchdog;
//   - a disk of its own, /dev/disk/by-id/local;
//   - two disks that all guests share, /dev/disk/by-id/shared and /dev/disk/by-id/virtio-spare;
//   - the fence agent fence_vm, which switches the power of any guest without using the network.
//
// A power cut loses everything that the guest's kernel has not written to a disk. The disks have no volatile cache.
// A guest that is reset, by its watchdog or by itself, stays off until [Node.PowerOn] is called.
//
// [Prepare] builds a Debian image and a small layer with Quorate, boots the guests once and saves them. The image and
// the snapshot are cached, and a new build of Quorate replaces only the snapshot. [Snapshot.Restore] then gives each
// test its own running [Lab] within seconds.
//
// The lab creates no network interfaces or mounts on the host, and the kernel ends the guests if the test process dies.
// The methods of Lab and Node are safe for concurrent use. Only one Lab of a Snapshot may exist at a time.
package vm
