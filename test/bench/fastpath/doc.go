// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fastpath measures how much CPU time hand-written code saves over a library. It
// covers the protobuf codec for group messages, and a gRPC client that has been removed
// because it saved too little.
//
// Each benchmark builds a program twice, once as it is and once with a source overlay
// that substitutes the library. It runs the two variants alternately and compares the
// CPU time of the whole operation, so that other load on the machine affects both alike.
//
//	go test ./test/bench/fastpath -run '^$' -bench Client -benchtime 1000x
//	go test ./test/bench/fastpath -run '^$' -bench Codec -benchtime 10x
package fastpath
