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

// These are the paths of the files that must be identical on all sites and arbitrators.
const (
	Path    = "/etc/booth/booth.conf"
	KeyPath = "/etc/booth/authkey"
)

const (
	minVoters = 3
	// minLease is the shortest ticket lease that is allowed, and longLease is the shortest lease that works with
	// booth's default retry settings. Both are in seconds. Booth requires all of its retries to fit into half a lease,
	// so a lease that is shorter than longLease needs faster retries. [Config.Text] configures them.
	minLease, longLease = 20, 120
)

var ticketName = lazy.Regexp(`^[A-Za-z][\w-]{0,62}$`)

// A Site is a cluster and the address on which it runs booth.
type Site struct {
	Cluster string
	Address netip.Addr
}

// Split splits a list at spaces, commas and semicolons.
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
			return nil, fmt.Errorf("site %s has the same name or address as an earlier site; both must be unique", item)
		}
		sites = append(sites, Site{name, addr})
	}
	return sites, nil
}

// Config holds the settings for a new booth.conf.
type Config struct {
	Sites      []Site
	Arbitrator string // an IP address, or empty
	Tickets    []string
	// Expire is the length of a ticket's lease. AcquireAfter is how long the other sites wait after the lease has
	// expired, so that the site that held the ticket has time to stop its services. Both values are in seconds.
	Expire, AcquireAfter uint16
}

// Text returns the contents of booth.conf, or an error that lists every problem with c.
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
		if a, err := netip.ParseAddr(c.Arbitrator); err != nil || a.Zone() != "" ||
			slices.ContainsFunc(c.Sites, func(s Site) bool { return s.Address == a }) {
			wrong = append(wrong, fmt.Errorf("the arbitrator needs an IP address that no site uses, but got %q", c.Arbitrator))
		}
	}
	if voters < minVoters {
		wrong = append(wrong, errors.New("the geo cluster has too few members to keep a majority if a site fails: "+
			"specify three sites, or two sites and an arbitrator"))
	}
	if len(c.Tickets) == 0 {
		wrong = append(wrong, errors.New("there is nothing to arbitrate: specify at least one ticket"))
	}
	for i, t := range c.Tickets {
		if !ticketName().MatchString(t) || slices.Contains(c.Tickets[:i], t) {
			wrong = append(wrong, fmt.Errorf("ticket %q needs a unique name: a letter, then up to 62 letters, digits, - and _", t))
		}
	}
	if c.Expire < minLease {
		wrong = append(wrong, fmt.Errorf("a ticket expiry of %d seconds leaves too little time for renewal: "+
			"use %d seconds or more",
			c.Expire, minLease))
	}
	return errors.Join(wrong...)
}

// Values returns every value of a key, such as "site", in the text of a booth.conf.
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
