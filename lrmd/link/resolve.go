// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

// refreshTimeout is how long a request waits for the name service if the host's addresses are already known.
const refreshTimeout = 250 * time.Millisecond

// A Resolver looks up the addresses of remote nodes, and remembers them. An outage of the name service then does not
// look like an outage of the nodes, which would get them fenced. A Resolver is safe for concurrent use.
type Resolver struct {
	// Lookup returns the addresses of a host. If it is nil, the Resolver uses the system's name service.
	Lookup func(ctx context.Context, host string) ([]string, error)

	mu    sync.Mutex
	known map[string][]string // the addresses of each host, beginning with the last one that answered; guarded by mu
}

// addresses returns the addresses of a host, in the order in which to try them. If the lookup fails, it returns the
// addresses that it found earlier. Unless isPatient is set, it also does so if the lookup is slow.
func (r *Resolver) addresses(ctx context.Context, host string, isPatient bool) ([]string, error) {
	r.mu.Lock()
	known := r.known[host]
	r.mu.Unlock()
	if len(known) > 0 && !isPatient {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, refreshTimeout)
		defer cancel()
	}
	lookup := r.Lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}
	found, err := lookup(ctx, host)
	switch {
	case len(known) == 0:
		return found, err
	case err != nil:
		return known, nil
	}
	return withFirst(found, known[0]), nil
}

// remember stores the addresses of a host, of which one has answered.
func (r *Resolver) remember(host string, addresses []string, answered string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known == nil {
		r.known = map[string][]string{}
	}
	r.known[host] = withFirst(addresses, answered)
}

// withFirst returns a list in which the given address comes first. If the list lacks that address, it is returned as it is.
func withFirst(list []string, first string) []string {
	at := slices.Index(list, first)
	if at < 0 {
		return list
	}
	return slices.Concat([]string{first}, list[:at], list[at+1:])
}
