// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cables tests the messaging daemon on real network interfaces. Each daemon runs in its own network
// namespace, with one or two virtual cables to bridges in another namespace. The tests unplug cables, remove
// addresses, lower the MTU and drop packets. They detect a membership change by a change of the ring ID.
//
// The tests require root, nsenter and nft, and are skipped otherwise. Their addresses exist only inside the
// namespaces, which disappear when the processes exit.
package cables
