// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package native serves the programs that link corosync's C libraries: libcpg, libquorum, libvotequorum, libcmap and
// libcfg. It runs inside messagingd, and translates their requests into calls of the engine. Package internal/qb
// provides the transport.
//
// The messages are C structures, which this package reads and writes by offset. The numbers and layouts are those of
// corosync 3 on 64-bit machines. Every request except a plain multicast gets exactly one response, because the libraries
// wait for it without a time limit.
//
// Each connection runs in its own goroutines, and never in the engine's. The engine keeps a bounded queue of events for
// each connection, and cuts off a client that lets its queue overflow. A bad, slow or dead client therefore cannot stall
// the ring. Clients have the same access levels as on the daemon's gRPC socket.
package native
