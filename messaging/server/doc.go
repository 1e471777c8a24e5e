// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package server serves a [messaging.Bus] over gRPC on the daemon's socket.
//
// Each Join stream is one group member. Its requests are multicast in order, and the
// stream's flow control passes the ring's backpressure on to the client. Deliveries are
// sent in batches. If a stream ends without Leave, the member leaves with
// ReasonProcDown. The underlying bus disconnects a member that does not read.
package server
