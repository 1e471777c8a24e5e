// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import "net"

// A Policy decides which access levels a caller has. It lets a server that does not use gRPC apply the same rules as
// [NewServer]. The zero value denies everything.
type Policy struct{ guard *guard }

// NewPolicy returns the policy of a server with the given options.
func NewPolicy(options ...Option) Policy {
	g := newGuard(nil, nil)
	for _, apply := range options {
		apply(g)
	}
	return Policy{g}
}

// Permits reports whether a caller has an access level.
func (p Policy) Permits(c Cred, need Access) bool {
	return p.guard != nil && need != accessNone && p.guard.permits(c, need)
}

// CredOf returns the credentials of the process at the other end of a socket.
func CredOf(c *net.UnixConn) (Cred, error) {
	info, err := readCred(c)
	return info.Cred, err
}
