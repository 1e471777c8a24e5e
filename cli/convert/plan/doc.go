// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan describes the cluster that results from converting an older stack's
// configuration, and writes it as corosync.conf and a CIB.
//
// A converter fills in a [Plan] and gives a reason for each setting. The reason becomes a
// comment in the output. Problems are collected as messages with a file and a line number,
// so that one run reports all of them. The package is pure and IDs depend only on names,
// so nodes that convert the same files get the same cluster.
package plan
