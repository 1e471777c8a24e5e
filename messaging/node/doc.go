// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package node builds an engine's configuration from the machine's corosync.conf, key
// file, network interfaces and host names. It determines the local node, its links, and
// the timers and votes that apply. Its errors say what to fix.
package node
