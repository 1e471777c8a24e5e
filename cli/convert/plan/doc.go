// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan describes the cluster that comes of an older stack's files, and writes it
// as corosync.conf and CIB.
//
// A converter fills a [Plan] and gives each setting its reason, which becomes a comment.
// Faults are collected as messages with file and line, so that one run shows all of them.
// The package is pure, and ids depend on names alone: nodes that convert the same files
// get the same cluster.
package plan
