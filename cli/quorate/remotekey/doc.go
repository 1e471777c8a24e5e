// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remotekey implements quorate remote, which manages the keys with which cluster nodes and
// remote nodes authenticate each other.
package remotekey
