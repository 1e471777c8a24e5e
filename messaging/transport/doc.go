// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package transport carries encrypted packets between nodes.
//
// A [Wire] sends datagrams, and passes received datagrams to a [Handler] in batches. [Open] creates a Wire that
// uses UDP, with the system calls recvmmsg and sendmmsg. For each link, this Wire binds a socket to the node's own
// address, and joins a multicast group if one is configured. The address need not exist yet when the socket is
// opened. A socket keeps working after its interface has gone down and come up again.
//
// The Wire reports "port unreachable" errors to the handler. Such an error shows that the peer's machine is
// running but its daemon is dead.
//
// The package never inspects packets. Packet loss is normal, so send errors are counted
// rather than returned. Package memnet provides an in-process Wire for tests.
package transport
