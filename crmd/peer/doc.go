// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peer implements the controller's node cache. For each node it records the name, whether the node is a
// member of the ring, and whether its controller has joined the process group.
package peer
