// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lrmd defines the local resource manager, also called the executor. It runs
// resource agents on this node, one operation at a time for each resource, enforces
// timeouts and repeats recurring monitors. It knows nothing about the cluster, the CIB or
// other nodes.
package lrmd
