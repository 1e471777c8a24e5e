// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"crypto/tls"
	"net"
	"testing"
	"time"
)

// openEarly opens a connection to a remote node, and completes the TLS handshake without sending a request.
func openEarly(t *testing.T, d Dialer, to Target) *tls.Conn {
	t.Helper()
	cfg, err := d.Files.clientConfig(nil)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := d.connect(t.Context(), to.Address, handshakeTimeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { raw.Close() })
	conn := tls.Client(raw, cfg)
	if err := conn.HandshakeContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	return conn
}

// This test checks that a delayed request does not end a newer session. While the request is
// delayed in the network, a cluster node claims the remote node and opens a session.
func TestStaleRequestDoesNotEndNewerSession(t *testing.T) {
	for verb, host := range map[Verb]string{Release: "one", attach: "one", Claim: "two"} {
		t.Run(string(verb), func(t *testing.T) {
			m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
			conn := openEarly(t, d, m.from(host))
			session := attached(t, d, m.from("one"))
			if err := send(conn, request{Verb: verb, Hold: m.from(host).Hold, Age: time.Nanosecond}); err != nil {
				t.Fatal(err)
			}
			var a answer
			if err := receive(conn, &a); err == nil {
				t.Errorf("the request was answered with %+v", a)
			}
			wantAlive(t, session)
		})
	}
}

func TestSenderRetriesRequestThatWasDroppedAsStale(t *testing.T) {
	m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
	early, err := d.connect(t.Context(), m.from("one").Address, handshakeTimeout)
	if err != nil {
		t.Fatal(err)
	}
	attached(t, d, m.from("one"))
	slow, dials := d, 0
	slow.Connect = func(ctx context.Context, address string) (net.Conn, error) {
		if dials++; dials == 1 {
			return early, nil
		}
		return d.connect(ctx, address, handshakeTimeout)
	}
	wantAnswer(t, slow, m.from("one"), Release, nil)
	wantAnswer(t, d, m.from("one"), Check, ErrForgotten)
	if dials != 2 {
		t.Errorf("the release took %d connections, want 2", dials)
	}
}
