// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cmap implements the configuration map, a store of typed keys that corosync's
// tools and other cluster software read (`nodelist.node.0.name (str) = node1`).
//
// A [Map] is safe for concurrent use. It holds the settings from corosync.conf and the
// keys that the engine publishes at run time. Statistics are computed when they are
// read and are not stored here. The package knows nothing about file formats or
// protocols.
package cmap
