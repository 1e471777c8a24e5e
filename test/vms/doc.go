// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package vms tests Quorate on three virtual machines, with Debian's kernel and Debian's resource and fence agents.
//
// Each drill restores a saved cluster and runs the commands of a page of the manual. Meanwhile a client writes
// numbered, synced records. The drill fails if an acknowledged record is missing at the end, or if a node was fenced
// or reset without a reason.
//
// The tests run only in the full tier, one at a time, and need root on Debian. They install QEMU if it is missing.
// The processors are emulated, so the tests cannot judge how long a failover takes.
package vms
