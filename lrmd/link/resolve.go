// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
)

// refreshTimeout is how long a request waits for the name service if an address of the host is already known.
const refreshTimeout = 250 * time.Millisecond

// A Resolver looks up the addresses of remote nodes, and remembers the one at which each node last answered. An outage
// of the name service then does not look like an outage of the nodes, which would get them fenced.
type Resolver struct {
	// Dir holds one file for each host name, with the address that answered last. The executor and the controller share
	// the directory. If Dir is empty, nothing is remembered.
	Dir string
	// Lookup returns the addresses of a host. If it is nil, the Resolver uses the system's name service.
	Lookup func(ctx context.Context, host string) ([]string, error)
}

// addresses returns the addresses of a host, in the order in which to try them. The address that answered last comes
// first, unless the name service has replaced it. If isPatient is false, a slow lookup counts as failed.
func (r Resolver) addresses(ctx context.Context, host string, isPatient bool) ([]string, error) {
	lookup := r.Lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}
	last := r.lastAddress(host)
	if last == "" {
		return lookup(ctx, host)
	}
	if !isPatient {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, refreshTimeout)
		defer cancel()
	}
	// An answer without any address of the same IP version proves nothing. Each version needs its own query, and the
	// lookup reports no error if only one of them fails.
	found, _ := lookup(ctx, host)
	hasSameVersion := func(a string) bool { return strings.Contains(a, ":") == strings.Contains(last, ":") }
	if !slices.Contains(found, last) && slices.ContainsFunc(found, hasSameVersion) {
		return found, nil
	}
	return append([]string{last}, slices.DeleteFunc(found, func(a string) bool { return a == last })...), nil
}

func (r Resolver) fileOf(host string) string {
	return filepath.Join(r.Dir, url.PathEscape(host)+".address")
}

// lastAddress returns the address at which a host answered last, or "".
func (r Resolver) lastAddress(host string) string {
	if r.Dir == "" {
		return ""
	}
	text, _ := os.ReadFile(r.fileOf(host))
	return string(text)
}

// remember stores the address at which a host has answered. It ignores errors, because the connection itself works.
func (r Resolver) remember(host, address string) {
	if r.Dir != "" && address != host && address != r.lastAddress(host) && os.MkdirAll(r.Dir, 0o755) == nil {
		_ = atomicfile.WriteFile(r.fileOf(host), []byte(address), 0o644)
	}
}
