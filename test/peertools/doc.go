// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peertools compares Quorate's command-line tools with corosync's, by exit code and output.
// It runs the tools with every flag in three situations: with all nodes up, without quorum, and
// with the daemon stopped.
//
//	PEER_TOOLS=1 BENCH_PEER=DIR go test ./test/peertools -v
//
// $BENCH_PEER names a directory that contains corosync 3.1.7. That directory is overlaid on the
// machines' root file system (see test/ringbench). The tests are skipped if the variable is not set
// or if machines cannot be booted (see test/e2e/lab).
package peertools
