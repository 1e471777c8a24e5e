// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ringbench benchmarks rings of complete nodes, with the daemons and clients
// running in lab machines (see test/e2e/lab). It can also measure corosync on the same
// machine in the same run.
//
//	go test ./test/ringbench -run - -bench . -benchtime 1x
//
// To measure corosync too, set QUORATE_TEST_TIER=full. Debian's corosync is then downloaded
// and overlaid on the machines' root file system. Corosync's benchmark client is compiled
// from cpgbench.c, which is outside the repository. If that file is missing, the
// benchmark logs a message and measures only Quorate.
//
// # Tests of the C libraries
//
// In the full tier, the package also runs the same C programs on both stacks and compares what they print. The programs
// are peer/recorder.c and corosync's own test clients, which are built from Debian's source package in a scratch
// directory. BenchmarkLibcpg compares the speed in the same way.
package ringbench
