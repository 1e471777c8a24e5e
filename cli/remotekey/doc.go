// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remotekey is quorate remote: the keys by which cluster nodes and remote nodes
// know each other.
package remotekey
