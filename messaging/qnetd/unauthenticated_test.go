// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// connect connects a node from the address addr, as a member of the cluster named "c". If certified is true, the
// node presents the cluster's certificate.
func (b *testServer) connect(s *strings.Builder, addr string, node uint32, certified bool) Client {
	b.last++
	id := b.last
	b.conn[node] = id
	b.step(s, &Opened{Client: id, Addr: addr})
	b.send(nil, node, &qnet.Message{Type: qnet.Preinit, Cluster: "c"})
	if certified {
		b.step(s, &Secured{Client: id, Names: []string{"c"}})
	}
	b.send(s, node, b.initOf(node))
	return id
}

func TestAuthenticatedClientReplacesUnauthenticatedClient(t *testing.T) {
	b := newTestServer(Config{TLS: qnet.TLSSupported, CertRequired: true})
	b.now, b.tie = time.Minute, qnet.TieBreaker{Mode: qnet.Lowest}
	var s strings.Builder
	b.connect(&s, "192.0.2.66:1", 1, false)
	if !strings.Contains(s.String(), "a client that has no certificate") {
		t.Errorf("no warning was logged:\n%s", &s)
	}
	s.Reset()
	b.connect(&s, "192.0.2.1:1", 1, true)
	if k := b.core.clusters["c"]; len(k.clients) != 1 || !k.clients[0].secured {
		t.Errorf("the authenticated node did not replace the other client:\n%s", &s)
	}
	s.Reset()
	b.connect(&s, "192.0.2.66:2", 1, false)
	b.connect(&s, "192.0.2.1:2", 1, true)
	if k := b.core.clusters["c"]; len(k.clients) != 1 || k.clients[0].addr != "192.0.2.1:1" {
		t.Errorf("the authenticated client was replaced:\n%s", &s)
	}
}

func TestIdleConnectionsCannotLockOutClients(t *testing.T) {
	b := newTestServer(Config{TLS: qnet.TLSSupported, MaxClients: 40})
	b.now, b.tie = time.Minute, qnet.TieBreaker{Mode: qnet.Lowest}
	member := b.connect(nil, "192.0.2.1:1", 1, false)
	slow := Client(1000)
	b.step(nil, &Opened{Client: slow, Addr: "192.0.2.3:1"}) // a genuine client that is slow to identify itself
	for i := range Client(1100) {
		b.step(nil, &Opened{Client: 2000 + i, Addr: fmt.Sprintf("192.0.2.66:%d", i)})
	}
	b.connect(nil, "192.0.2.2:1", 2, false)
	if k := b.core.clusters["c"]; len(k.clients) != 2 || b.core.clients[member] == nil || b.core.clients[slow] == nil {
		t.Errorf("%d nodes are connected, the slow one: %v", len(k.clients), b.core.clients[slow] != nil)
	}
	if n := len(b.core.clients); n > 40 {
		t.Errorf("%d connections", n)
	}
}
