// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package serve runs the arbitration server of package qnetd. It accepts connections,
// reads and writes messages, performs TLS handshakes, and serves the status tool on a
// Unix socket.
//
// One goroutine owns the core. Each connection has one goroutine for reading and one
// for writing. A client that does not read its messages is disconnected.
package serve
