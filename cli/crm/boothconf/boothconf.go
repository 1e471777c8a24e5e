// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package boothconf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/lazy"
)

// The files that all members have alike.
const (
	Path    = "/etc/booth/booth.conf"
	KeyPath = "/etc/booth/authkey"
)

const (
	minVoters = 3
	// Booth wants all its retries to fit into half a lease. Its usual ones do from
	// longLease on, and those that Text writes otherwise from minLease on; in seconds.
	minLease, longLease = 20, 120
)

var ticketName = lazy.Regexp(`^[A-Za-z][\w-]{0,62}$`)

// A Site is a cluster, with the address at which it runs booth.
type Site struct {
	Cluster string
	Address netip.Addr
}

// Split returns the items of a list that has blanks, commas or semicolons between them.
func Split(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
}

// ParseSites reads a list of NAME=ADDRESS.
func ParseSites(list string) ([]Site, error) {
	var sites []Site
	for _, item := range Split(list) {
		name, text, _ := strings.Cut(item, "=")
		addr, err := netip.ParseAddr(text)
		if err != nil || name == "" || addr.Zone() != "" {
			return nil, fmt.Errorf("expected a cluster's name and an IP address, as in east=192.0.2.1, not %q", item)
		}
		if slices.ContainsFunc(sites, func(s Site) bool { return s.Cluster == name || s.Address == addr }) {
			return nil, fmt.Errorf("%s: each site needs a name and an address of its own", item)
		}
		sites = append(sites, Site{name, addr})
	}
	return sites, nil
}

// Config is what a new booth.conf says.
type Config struct {
	Sites      []Site
	Arbitrator string // an IP address, or empty
	Tickets    []string
	// Expire is the length of a lease, and AcquireAfter the time that a lost site then has
	// to stop its services; in seconds.
	Expire, AcquireAfter uint16
}

// Text returns the file, or all that is wrong with c.
func (c Config) Text() (string, error) {
	if err := c.validate(); err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "authfile = %s\n", KeyPath)
	for _, s := range c.Sites {
		fmt.Fprintf(&b, "site = %s\n", s.Address)
	}
	if c.Arbitrator != "" {
		fmt.Fprintf(&b, "arbitrator = %s\n", c.Arbitrator)
	}
	for _, t := range c.Tickets {
		fmt.Fprintf(&b, "ticket = %s\n    expire = %d\n    acquire-after = %d\n", t, c.Expire, c.AcquireAfter)
		if c.Expire < longLease {
			b.WriteString("    timeout = 1\n    retries = 5\n")
		}
	}
	return b.String(), nil
}

func (c Config) validate() error {
	var wrong []error
	voters := len(c.Sites)
	if c.Arbitrator != "" {
		voters++
		if a, err := netip.ParseAddr(c.Arbitrator); err != nil || a.Zone() != "" || slices.ContainsFunc(c.Sites, func(s Site) bool { return s.Address == a }) {
			wrong = append(wrong, fmt.Errorf("the arbitrator needs an IP address of its own, not %q", c.Arbitrator))
		}
	}
	if voters < minVoters {
		wrong = append(wrong, errors.New("no majority would outlast the loss of a site: name three sites, or two and an arbitrator"))
	}
	if len(c.Tickets) == 0 {
		wrong = append(wrong, errors.New("there is nothing to arbitrate: name a ticket"))
	}
	for i, t := range c.Tickets {
		if !ticketName().MatchString(t) || slices.Contains(c.Tickets[:i], t) {
			wrong = append(wrong, fmt.Errorf("ticket %q needs a name of its own: a letter, then up to 62 letters, digits, - and _", t))
		}
	}
	if c.Expire < minLease {
		wrong = append(wrong, fmt.Errorf("a ticket that expires after %d s cannot be renewed in time: allow %d or more", c.Expire, minLease))
	}
	return errors.Join(wrong...)
}

// Values returns all that a file says for a key, such as "site".
func Values(text, key string) []string {
	var values []string
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if k, v, ok := strings.Cut(line, "="); ok && strings.TrimSpace(k) == key {
			values = append(values, strings.Trim(strings.TrimSpace(v), `"'`))
		}
	}
	return values
}
