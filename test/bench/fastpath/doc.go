// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fastpath measures how much the direct streams of package ipc save compared with plain gRPC.
//
// Each benchmark starts three nodes with real daemons on the loopback interface. It compares the elapsed time of a whole
// operation, and its CPU time in all daemons and clients. The two transports take turns, so that other load on the
// machine affects both alike.
//
//	go test ./test/bench/fastpath -run '^$' -bench . -benchtime 20x
package fastpath
