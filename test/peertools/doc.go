// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peertools compares Quorate's command-line tools with corosync's. It runs them
// with every flag on a full ring, without quorum and without a daemon, and compares
// exit codes and output.
//
//	PEER_TOOLS=1 BENCH_PEER=DIR go test ./test/peertools -v
//
// $BENCH_PEER names a directory that contains corosync 3.1.7 and is overlaid on the
// machines' root file system (see test/ringbench). The tests are skipped if it is not
// set or if machines cannot be booted (see test/e2e/lab).
package peertools
