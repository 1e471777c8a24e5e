// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/link"
)

// A leasedAddress imitates the network and the name service for a remote node whose address can change. Only the
// current address leads to the node's loopback port.
type leasedAddress struct {
	current     atomic.Value
	lookupTakes atomic.Int64
}

func (l *leasedAddress) lookup(ctx context.Context, _ string) ([]string, error) {
	select {
	case <-time.After(time.Duration(l.lookupTakes.Load())):
		return []string{l.current.Load().(string)}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *leasedAddress) connect(ctx context.Context, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address)
	if host != l.current.Load() {
		return nil, &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}
	}
	return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", port))
}

// dialer returns the dialer of a daemon that uses the same files as d.
func (l *leasedAddress) dialer(d link.Dialer) link.Dialer {
	return link.Dialer{Files: d.Files, Connect: l.connect, Resolver: &link.Resolver{Dir: d.Resolver.Dir, Lookup: l.lookup}}
}

// A remote node gets a new address while its connection is stopped, and the name service knows that address. The
// executor's start finds the node. The controller must find it too, even if each lookup takes 400 ms. Otherwise, every
// start of the connection on this cluster node fails until the controller is restarted.
func TestControllerFindsNewAddressOfRemoteNode(t *testing.T) {
	for name, takes := range map[string]time.Duration{"control: fast lookups": 0, "lookups take 400 ms": 400 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, network := newNamedRemote(t), new(leasedAddress)
			network.lookupTakes.Store(int64(takes))
			r.agent.dialer = network.dialer(r.agent.dialer)
			controller := network.dialer(r.agent.dialer)
			for _, address := range []string{"192.0.2.1", "192.0.2.2"} {
				network.current.Store(address)
				if res := r.run(t, "node1", "start", 0, 5*time.Second); res.Exit != agents.OK {
					t.Fatalf("start at %s: %+v", address, res)
				}
				target, _ := link.TargetOf(link.Hold{Node: "far", Host: "node1"}, r.params)
				ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
				defer cancel()
				s, err := controller.Attach(ctx, target)
				if err != nil {
					t.Fatalf("the connection has started at %s, but the controller gets no session: %v", address, err)
				}
				s.Close()
				r.run(t, "node1", "stop", 0, 5*time.Second)
			}
		})
	}
}
