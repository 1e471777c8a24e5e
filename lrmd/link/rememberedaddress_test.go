// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"
)

// A namedNetwork imitates a name service with a single name, and a network that leads to machines on the loopback interface.
type namedNetwork struct {
	mu          sync.Mutex
	addresses   []string // nil if the name does not exist
	machines    map[string]*machine
	lookupTakes time.Duration
}

func (n *namedNetwork) change(addresses []string, machines map[string]*machine) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.addresses, n.machines = addresses, machines
}

func (n *namedNetwork) lookup(ctx context.Context, host string) ([]string, error) {
	select {
	case <-time.After(n.lookupTakes):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.addresses == nil {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return append([]string(nil), n.addresses...), nil
}

// connect acts like net.Dialer: it looks a name up, and tries each address in turn.
func (n *namedNetwork) connect(ctx context.Context, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address)
	addresses := []string{host}
	if net.ParseIP(host) == nil {
		var err error
		if addresses, err = n.lookup(ctx, host); err != nil {
			return nil, err
		}
	}
	n.mu.Lock()
	machines := n.machines
	n.mu.Unlock()
	for _, a := range addresses {
		if m := machines[a]; m != nil {
			return new(net.Dialer).DialContext(ctx, "tcp", m.address)
		}
	}
	return nil, &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}
}

// dialer returns the daemons' dialer, or else one that looks the name up for each connection.
func (n *namedNetwork) dialer(t *testing.T, hasResolver bool) Dialer {
	t.Helper()
	d := Dialer{Files: filesWith(t, secret), Connect: n.connect}
	if hasResolver {
		d.Resolver = &Resolver{Dir: t.TempDir(), Lookup: n.lookup}
	}
	return d
}

// A remote node's name has an address in each of two networks, and the first network fails. The name service works, but
// takes 400 ms. The check must reach the second address, because a failed check gets the healthy node fenced.
func TestCheckUsesSecondAddressIfLookupsAreSlow(t *testing.T) {
	for name, c := range map[string]struct {
		hasResolver bool
		lookupTakes time.Duration
	}{
		"control: fast lookups":          {true, 0},
		"control: no remembered address": {false, 400 * time.Millisecond},
		"lookups take 400 ms":            {true, 400 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			m, network := newMachine(t), &namedNetwork{lookupTakes: c.lookupTakes}
			both := []string{"192.0.2.7", "198.51.100.7"}
			network.change(both, map[string]*machine{both[0]: m, both[1]: m})
			d, to := network.dialer(t, c.hasResolver), m.from("node1")
			to.Address = "far.example:3121"
			wantAnswer(t, d, to, Claim, nil)
			wantAnswer(t, d, to, Check, nil)

			network.change(both, map[string]*machine{both[1]: m})
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // the default timeout of the monitor
			defer cancel()
			if err := d.Ask(ctx, to, Check); err != nil {
				t.Errorf("the check of a healthy remote node failed: %v", err)
			}
		})
	}
}

// The remote node "far" is switched off. Its lease ends, the name service deletes its name, and another remote node
// boots with the address. A start of the connection to "far" must not claim that machine. The resources of "far" would
// run there, and a fencing of "far" would not stop them.
func TestClaimDoesNotTakeOtherMachineAtAddressOfDeletedName(t *testing.T) {
	for name, hasResolver := range map[string]bool{"control: no remembered address": false, "remembered address": true} {
		t.Run(name, func(t *testing.T) {
			far, other, network := newMachine(t), newMachine(t), new(namedNetwork)
			network.change([]string{"192.0.2.7"}, map[string]*machine{"192.0.2.7": far})
			d, to := network.dialer(t, hasResolver), far.from("node1")
			to.Address = "far.example:3121"
			wantAnswer(t, d, to, Claim, nil)
			wantAnswer(t, d, to, Release, nil)

			network.change(nil, map[string]*machine{"192.0.2.7": other})
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if d.Ask(ctx, to, Claim) == nil {
				t.Error("another machine has been claimed as far, although the name service says that far.example does not exist")
			}
		})
	}
}
