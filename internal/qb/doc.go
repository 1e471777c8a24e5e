// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package qb implements the server side of libqb's shared-memory IPC, which the C libraries of corosync and Pacemaker
// use. It supports 64-bit clients with glibc and libqb 1.0.5 or later.
//
// A client connects to an abstract Unix socket, and receives the paths of three rings in shared memory: one each for
// requests, responses and events. After each request or event, its sender writes one byte to the socket, so that the
// receiver can wait with poll. The end of the socket's stream ends the connection.
//
// # Trust
//
// A client can write to the rings and truncate their files at any time. This package therefore keeps its own copy of
// each position that it advances, checks everything that it reads, copies a request before anyone parses it, and turns a
// memory fault into an error. The worst that a client can do is to end its own connection.
//
// # Concurrency
//
// Each connection has a goroutine for its handler, and one that reads the socket. An idle connection uses no processor
// time. One goroutine at a time may call [Conn.Next]. The other methods of [Conn] are safe for concurrent use.
//
// No goroutine sleeps while it holds a processor, and one that a client keeps busy gives the processor up regularly; see
// [Turn].
package qb
