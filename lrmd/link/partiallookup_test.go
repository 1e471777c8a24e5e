// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"net"
	"syscall"
	"testing"
	"time"
)

// A remote node has an IPv4 and an IPv6 address, but accepts connections only through IPv4. The query for the IPv4
// address then times out. Go's resolver returns the other address without an error, and the check must still succeed.
func TestCheckKeepsWorkingAddressIfTheAnswerIsIncomplete(t *testing.T) {
	m := newMachine(t)
	answer := []string{"2001:db8::7", "192.0.2.7"}
	lookup := func(context.Context, string) ([]string, error) { return answer, nil }
	d := Dialer{
		Files: filesWith(t, secret), Resolver: &Resolver{Dir: t.TempDir(), Lookup: lookup},
		Connect: func(ctx context.Context, address string) (net.Conn, error) {
			if address != "192.0.2.7:3121" {
				return nil, syscall.ECONNREFUSED
			}
			return new(net.Dialer).DialContext(ctx, "tcp", m.address)
		},
	}
	to := m.from("node1")
	to.Address = "far.example.:3121"
	wantAnswer(t, d, to, Claim, nil)
	wantAnswer(t, d, to, Check, nil)

	answer = answer[:1]
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := d.Ask(ctx, to, Check); err != nil {
		t.Errorf("the check of a healthy remote node failed: %v", err)
	}
}
