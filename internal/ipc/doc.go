// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ipc carries calls between the processes of one node. It uses gRPC over Unix
// sockets, and the kernel identifies the peer.
//
// Access is checked in three steps: the socket's file mode, the peer's credentials
// (SO_PEERCRED, read once when the connection is made), and a table that maps each method
// to the access level it requires. A method that is not in the table is denied. A client
// checks the server's credentials in the same way, so a process that has taken over a
// socket path receives no requests.
//
// Errors are sent as gRPC statuses. An [ErrorTable] lists a layer's sentinel errors, so
// that errors.Is works on both sides. If the daemon is not running, the error is
// [ErrUnavailable]. If it accepts the connection and then does not answer, the error is [ErrSilent].
//
// Bidirectional streams can use their own connections without HTTP/2. See [DirectConn].
//
// Only this package and the server and client packages of each layer import gRPC. This
// package does not depend on any layer.
package ipc
