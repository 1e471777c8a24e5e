// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan describes the cluster that results from converting an older stack's
// configuration, and writes it as corosync.conf and a CIB.
//
// A converter fills in a [Plan] and gives a reason for each setting. The reason becomes a comment
// in the output. Problems are collected with their file names and line numbers, so that one run
// reports all of them. The package is deterministic, so nodes that convert the same files get the
// same configuration, including the same IDs.
package plan
