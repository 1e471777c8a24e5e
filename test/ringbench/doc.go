// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ringbench benchmarks rings of complete nodes, with the daemons and clients
// running in lab machines (see test/e2e/lab). It can also measure corosync on the same
// machine in the same run.
//
//	go test ./test/ringbench -run - -bench . -benchtime 1x
//
// $BENCH_PEER names a directory that contains corosync and its libraries and is
// overlaid on the machines' root file system. The benchmark client for corosync is
// compiled from cpgbench.c, which is outside the repository. If either is missing, only
// Quorate is measured and the benchmark logs that.
package ringbench
