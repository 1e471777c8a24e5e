// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package server serves a [messaging.Bus] over gRPC on the daemon's socket.
//
// Each Join stream represents one member of a process group. The server multicasts the member's messages in order.
// When the ring is congested, the flow control of the stream slows the client down. The server sends events to the
// client in batches.
//
// If a stream ends without a Leave request, the member leaves the group with ReasonProcDown. If a member does not
// read its events, the underlying bus disconnects that member.
package server
