// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package transport carries encrypted packets between nodes.
//
// A [Wire] sends datagrams and passes received ones to a [Handler] in batches. [Open]
// creates the UDP implementation. It uses one socket per link, bound to the node's own
// address, with recvmmsg and sendmmsg, and joins a multicast group if one is
// configured. The sockets survive their interface going down and up, and the address
// need not exist when they are opened. "Port unreachable" errors are reported to the
// handler, because they reveal a dead daemon on a running machine.
//
// The package never inspects packets. Packet loss is normal, so send errors are counted
// rather than returned. Package memnet provides an in-process Wire for tests.
package transport
