// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fastpath measures how much CPU time hand-written code saves compared with a library.
// There are two benchmarks. One covers the protobuf codec for group messages. The other covers a
// hand-written gRPC client, which was removed from the project because it saved too little.
//
// Each benchmark builds a program twice: once with the hand-written code and once with the library.
// It compares the CPU time of a whole operation. The two builds run alternately, so that other load
// on the machine affects both alike.
//
//	go test ./test/bench/fastpath -run '^$' -bench Client -benchtime 1000x
//	go test ./test/bench/fastpath -run '^$' -bench Codec -benchtime 10x
package fastpath
