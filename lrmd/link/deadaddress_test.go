// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// A remote node's name has two addresses. The first works. The second accepts TCP connections but never completes a
// handshake, like a proxy without a target. One attempt to connect to the first address fails. The check must return
// to that address, because a failed check gets the node fenced.
func TestCheckReturnsToWorkingAddressAfterOneFailedConnection(t *testing.T) {
	m := newMachine(t)
	var failsOnce atomic.Bool
	var firstTried, secondTried atomic.Int32
	d := Dialer{
		Files: filesWith(t, secret),
		Resolver: &Resolver{Dir: t.TempDir(), Lookup: func(context.Context, string) ([]string, error) {
			return []string{"192.0.2.7", "198.51.100.7"}, nil
		}},
		Connect: func(ctx context.Context, address string) (net.Conn, error) {
			if address != "192.0.2.7:3121" {
				secondTried.Add(1)
				ours, theirs := net.Pipe()
				return ours, theirs.Close()
			}
			firstTried.Add(1)
			if failsOnce.Swap(false) {
				return nil, syscall.ECONNREFUSED
			}
			return new(net.Dialer).DialContext(ctx, "tcp", m.address)
		},
	}
	to := m.from("node1")
	to.Address = "far.example:3121"
	wantAnswer(t, d, to, Claim, nil)
	wantAnswer(t, d, to, Check, nil)

	failsOnce.Store(true)
	for _, v := range []Verb{Check, Claim} {
		firstTried.Store(0)
		secondTried.Store(0)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		if err := d.Ask(ctx, to, v); err != nil {
			t.Errorf("%v of a healthy node failed after %d attempts at the working address and %d at the other: %v",
				v, firstTried.Load(), secondTried.Load(), err)
		}
		cancel()
	}
}
