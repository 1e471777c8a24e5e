// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

// maxDisagreements limits the length of an error report. If a node's configuration file differs from another node's
// file, the report lists at most this many differing keys.
const maxDisagreements = 8

// A Reader rereads the configuration of a running node. It is safe for concurrent use.
type Reader struct {
	source Source
	cmap   *cmap.Map

	mu      sync.Mutex
	running *conf.Config   // guarded by mu
	links   []engine.Link  // guarded by mu; the links that are in use
	used    addressesInUse // guarded by mu
	key     uint64         // guarded by mu; ID of the running key
}

// NewReader creates the Reader for a running node. It takes the node's parsed
// corosync.conf and the engine configuration that was built from it.
func NewReader(s Source, c *conf.Config, cfg *engine.Config) *Reader {
	return &Reader{source: s, running: c, links: cfg.Links, used: addressesOf(c, cfg), cmap: cfg.Cmap, key: cfg.Key.ID()}
}

// ReadKey reads the key from the place that the running configuration names.
func (r *Reader) ReadKey() (auth.Key, error) {
	r.mu.Lock()
	running := r.running
	r.mu.Unlock()
	var cfg engine.Config
	err := loadKey(r.source, running, &cfg)
	return cfg.Key, err
}

// Read reads the configuration files and returns the configuration that a reload would apply. Settings that cannot
// be changed without a restart keep their running values.
func (r *Reader) Read(ctx context.Context) (*engine.Draft, error) {
	s, err := r.refreshSource(ctx)
	if err != nil {
		return nil, err
	}
	fresh, err := Load(s)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	running, links, used, key := r.running, r.links, r.used, r.key
	r.mu.Unlock()
	if err := errors.Join(fresh.Introduced(running)...); err != nil {
		return nil, err
	}
	merged, kept, err := running.Amend(fresh)
	if err != nil {
		return nil, err
	}
	if slices.Equal(running.Families(), merged.Families()) {
		s.Machine = used.preferredBy(s.Machine)
	}
	cfg, err := Build(s, merged)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(merged.Introduced(running)...); err != nil {
		return nil, err
	}
	if err := checkAddresses(s.Machine, merged, links, &cfg); err != nil {
		return nil, err
	}
	own := sharedSettings(fresh, cfg.Key)
	d := &engine.Draft{
		Config: cfg, Wire: wireLinks(merged, &cfg), Digest: conf.Digest(own), Text: conf.Text(own),
		Compare: func(node messaging.NodeID, theirs []byte) []string {
			out := conf.Disagreements(own, conf.ParseText(theirs), node, maxDisagreements)
			for i := range out {
				out[i] = fresh.File + ": " + out[i]
			}
			return out
		},
		Publish: func() error {
			r.mu.Lock()
			r.running, r.links, r.used, r.key = merged, cfg.Links, addressesOf(merged, &cfg), cfg.Key.ID()
			r.mu.Unlock()
			return Publish(merged, &cfg, r.cmap)
		},
	}
	for _, c := range conf.Changes(running, merged) {
		d.Report.Changed = append(d.Report.Changed, c.String())
	}
	if cfg.Key.ID() != key {
		d.Report.Changed = append(d.Report.Changed, keyEntry+": changed")
	}
	for _, c := range kept {
		d.Report.Kept = append(d.Report.Kept, c.String())
	}
	if s.Logging != nil {
		d.Apply = func() { s.Logging(merged.Logging) }
	}
	return d, nil
}

// refreshSource returns the configuration source with the machine's current addresses and host
// name.
func (r *Reader) refreshSource(ctx context.Context) (Source, error) {
	s := r.source
	if s.Refresh == nil {
		return s, nil
	}
	m, err := s.Refresh(ctx)
	s.Machine = m
	return s, err
}

// checkAddresses rejects a new local address if the machine does not have it, because the node would become
// unreachable. The function always accepts an address that the link is already using. The machine might lack that
// address only because a network interface is temporarily down.
func checkAddresses(m conf.Machine, c *conf.Config, running []engine.Link, cfg *engine.Config) error {
	for _, l := range cfg.Links {
		isSameLink := func(r engine.Link) bool { return r.Number == l.Number && r.Local == l.Local }
		if hasAddress(m, l.Local) || slices.ContainsFunc(running, isSameLink) {
			continue
		}
		line := 1
		for _, n := range c.Nodes {
			if n.ID == cfg.Self {
				line = n.Line
			}
		}
		return &conf.SyntaxError{
			File: c.File,
			Line: line,
			Text: fmt.Sprintf("ring%d_addr of this node is %s, but no local interface has that address", l.Number, l.Local),
		}
	}
	return nil
}

func hasAddress(m conf.Machine, a netip.Addr) bool {
	return len(m.Prefixes) == 0 || a.IsLoopback() || m.Has(a)
}

// Stranded reports whether the messaging engine is stuck on outdated IP addresses and a reload would fix the
// problem. This is the case if both of these conditions hold. First, the machine has lost all addresses that the
// engine uses. Second, corosync.conf lists new addresses for this node, and the machine has those addresses.
func (r *Reader) Stranded(ctx context.Context) bool {
	s, err := r.refreshSource(ctx)
	r.mu.Lock()
	links := r.links
	r.mu.Unlock()
	if err != nil || slices.ContainsFunc(links, func(l engine.Link) bool { return hasAddress(s.Machine, l.Local) }) {
		return false
	}
	d, err := r.Read(ctx)
	return err == nil && !slices.Equal(d.Config.Links, links)
}

// sharedSettings returns the settings that all nodes must agree on: the cluster-wide settings and the public ID of
// the cluster key.
func sharedSettings(c *conf.Config, key auth.Key) []messaging.CmapEntry {
	es := append(c.Shared(), messaging.CmapEntry{Key: keyEntry, Type: "str", Value: fmt.Sprintf("%016x", key.ID())})
	slices.SortFunc(es, func(a, b messaging.CmapEntry) int { return strings.Compare(a.Key, b.Key) })
	return es
}

// keyEntry is the name under which the cluster key's ID appears in the settings that nodes
// compare with each other.
const keyEntry = "authkey"
