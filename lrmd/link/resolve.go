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

// refreshTimeout is how long a request waits for the name service if it can use the remembered addresses instead.
const refreshTimeout = 250 * time.Millisecond

// A Resolver looks up the addresses of remote nodes, and remembers them. An outage of the name service then does not
// look like an outage of the connected nodes, which would get them fenced.
type Resolver struct {
	// Dir holds one file for each host name. The file lists the host's addresses, beginning with the one that answered
	// last. The executor and the controller share the directory. If Dir is empty, nothing is remembered.
	Dir string
	// Lookup returns the addresses of a host. If it is nil, the Resolver uses the system's name service.
	Lookup func(ctx context.Context, host string) ([]string, error)
}

// addresses returns the addresses at which to try a request, beginning with the one that answered last. A [Claim] gets
// only current addresses, because a remembered one may belong to another machine by now. Only the claimed machine
// accepts the other requests.
func (r Resolver) addresses(ctx context.Context, host string, v Verb) ([]string, error) {
	lookup := r.Lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}
	known := r.remembered(host)
	if len(known) == 0 {
		return lookup(ctx, host)
	}
	if v == Claim {
		found, err := lookup(ctx, host)
		return withFirst(found, known[0]), err
	}
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	// Keep the addresses of each IP version that the answer lacks. Each version needs its own query, and the lookup
	// reports no error if only one of them fails.
	found, _ := lookup(ctx, host)
	kept := slices.DeleteFunc(slices.Clone(known), func(old string) bool {
		return slices.ContainsFunc(found, func(a string) bool { return strings.Contains(a, ":") == strings.Contains(old, ":") })
	})
	return withFirst(slices.Concat(found, kept), known[0]), nil
}

// withFirst moves an address to the front of a list. It returns the list unchanged if the list lacks that address.
func withFirst(list []string, first string) []string {
	at := slices.Index(list, first)
	if at < 0 {
		return list
	}
	return slices.Concat([]string{first}, list[:at], list[at+1:])
}

func (r Resolver) fileOf(host string) string {
	return filepath.Join(r.Dir, url.PathEscape(host)+".address")
}

// remembered returns the stored addresses of a host.
func (r Resolver) remembered(host string) []string {
	if r.Dir == "" {
		return nil
	}
	text, _ := os.ReadFile(r.fileOf(host))
	return strings.Fields(string(text))
}

// remember stores the addresses of a host, of which one has answered. It ignores errors, because the connection itself works.
func (r Resolver) remember(host string, addresses []string, answered string) {
	list := withFirst(addresses, answered)
	if r.Dir != "" && answered != host && !slices.Equal(list, r.remembered(host)) && os.MkdirAll(r.Dir, 0o755) == nil {
		_ = atomicfile.WriteFile(r.fileOf(host), []byte(strings.Join(list, "\n")+"\n"), 0o644)
	}
}
