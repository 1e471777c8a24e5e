// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/compress"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

// Version is the corosync release whose behavior the tools reproduce.
const Version = "3.1.7"

// A Source is where a node's configuration comes from.
type Source struct {
	ConfPath string
	KeyPath  string              // default path of the key
	StateDir string              // default state directory
	Abs      func(string) string // maps a path in corosync.conf to the actual path
	Machine  conf.Machine
	Clock    clock.Clock
	Log      *slog.Logger
	Announce func(engine.Announcement)
	// The Refresh function is called during a reload to look up the machine's names and addresses again, because
	// the addresses might have changed. If Refresh is nil, the reload uses the Machine field.
	Refresh func(context.Context) (conf.Machine, error)
	// Logging receives the logging section at startup and after each reload. It may be
	// nil.
	Logging func(conf.Logging)
}

// Load reads the configuration file and logs its warnings.
func Load(s Source) (*conf.Config, error) {
	c, err := conf.Load(s.ConfPath)
	if err != nil {
		return nil, err
	}
	for _, w := range c.Warnings {
		s.Log.Warn("corosync.conf has a questionable setting", "at", fmt.Sprintf("%s:%d", w.File, w.Line), "remark", w.Text)
	}
	return c, nil
}

// Build creates the engine's configuration.
func Build(s Source, c *conf.Config) (engine.Config, error) {
	cfg := engine.Config{
		ClusterName: c.ClusterName, Transport: string(c.Transport), Version: Version, ConfVersion: c.ConfigVersion,
		Rand: rand.Reader, StrictSource: c.BlockUnlisted, Clock: s.Clock, Log: s.Log, Announce: s.Announce, Cmap: cmap.New(),
	}
	if c.Transport == conf.Knet {
		s.Log.Info("transport knet is implemented as unicast UDP with built-in encryption and link monitoring")
	}
	if err := configureNodes(s, c, &cfg); err != nil {
		return cfg, err
	}
	cfg.Totem = totemConfig(c, cfg.Self)
	cfg.TokenWarning = c.Token() * time.Duration(c.Timers.TokenWarning.Or(defaultTokenWarning)) / 100
	if fault := shortenTokenTimeout(c, &cfg.Totem); fault != "" {
		s.Log.Warn("heartbeat_failures_allowed has no effect", "reason", fault)
	}
	cfg.Link = linkConfig(c, cfg.Totem)
	cfg.Quorum = quorumConfig(s, c, cfg.Self)
	if err := loadKey(s, c, &cfg); err != nil {
		return cfg, err
	}
	if m := c.Compression; m.Model != "none" {
		var err error
		if cfg.Packer, err = compress.New(m.Model, m.Level, m.Threshold); err != nil {
			return cfg, err
		}
	}
	dir := s.StateDir
	if c.StateDir != "" {
		dir = s.Abs(c.StateDir)
	}
	if err := configureArbitration(s, c, &cfg, dir); err != nil {
		return cfg, err
	}
	if err := applyRules(s, c, &cfg); err != nil {
		return cfg, err
	}
	fitToleranceToLease(s, &cfg)
	cfg.DumpDir = dir
	if !c.Logging.Blackbox {
		cfg.Recorder = -1
	}
	cfg.Ring = engine.NewRingFile(dir, cfg.Self, s.Clock.Wall)
	if err := Publish(c, &cfg, cfg.Cmap); err != nil {
		return cfg, err
	}
	cfg.Digest = conf.Digest(sharedSettings(c, cfg.Key))
	links := wireLinks(c, &cfg)
	cfg.Wire = func(h transport.Handler) (transport.Wire, error) { return transport.Open(links, h, s.Log) }
	return cfg, nil
}

func loadKey(s Source, c *conf.Config, cfg *engine.Config) (err error) {
	if c.Key != "" {
		cfg.Key, err = auth.NewKey([]byte(c.Key), c.ClusterName)
		return err
	}
	path := s.KeyPath
	if c.Keyfile != "" {
		path = s.Abs(c.Keyfile)
	}
	cfg.Key, err = auth.LoadKey(path, c.ClusterName)
	return err
}

// configureNodes determines the local node, its links and the other nodes.
func configureNodes(s Source, c *conf.Config, cfg *engine.Config) error {
	if len(c.Nodes) == 0 {
		return configureFromBindNet(s, c, cfg)
	}
	local, err := c.FindLocal(s.Machine)
	if err != nil {
		return err
	}
	addrs, err := resolveNodelist(s, c, local)
	if err != nil {
		return err
	}
	for i := range c.Nodes {
		n := &c.Nodes[i]
		name := n.Name
		if name == "" {
			// This nodelist entry has no name. If the entry's address is a host name, use the host name as the node
			// name. If the address is numeric, name the local node after the machine's host name, and leave any other
			// node unnamed.
			if _, err := netip.ParseAddr(n.Addrs[0]); err != nil {
				name = n.Addrs[0]
			} else if n == local {
				name = s.Machine.Hostname
			}
		}
		cfg.Nodes = append(cfg.Nodes, engine.Node{ID: n.ID, Name: name, Votes: n.Votes, Addrs: addrs[i]})
		if n == local {
			cfg.Self, cfg.Name = n.ID, name
		}
	}
	for _, l := range c.Links() {
		if a, ok := addrs[local.Pos][l]; ok {
			cfg.Links = append(cfg.Links, newLink(c, l, a, c.Transport == conf.UDP))
		}
	}
	return checkGroups(c, cfg.Links)
}

// newLink creates a link of this node. If the group argument is true, the link uses
// multicast.
func newLink(c *conf.Config, number int, local netip.Addr, group bool) engine.Link {
	l := engine.Link{Number: number, Local: local, Port: uint16(c.Port(number))}
	if group {
		l.Group = netip.AddrPortFrom(c.MulticastAddr(number, local.Is6()), l.Port)
	}
	return l
}

// checkGroups returns an error if a link's multicast group and its local address have different IP versions.
func checkGroups(c *conf.Config, links []engine.Link) error {
	for _, l := range links {
		if g := l.Group.Addr(); g.IsValid() && g.Is6() != l.Local.Is6() {
			if c.Interfaces[l.Number].Broadcast {
				return fmt.Errorf("conf: link %d: broadcast is not possible with this node's IPv6 address %s "+
					"(remove broadcast to use a multicast group)",
					l.Number, l.Local)
			}
			return fmt.Errorf("conf: mcastaddr %s of link %d and the address %s of this node are of different IP versions",
				g, l.Number, l.Local)
		}
	}
	return nil
}

func configureFromBindNet(s Source, c *conf.Config, cfg *engine.Config) error {
	for _, l := range c.Links() {
		a, err := conf.BindAddr(c.Interfaces[l].BindNet, s.Machine.Prefixes)
		if err != nil {
			return err
		}
		if a.Is6() && a.IsLinkLocalUnicast() {
			return fmt.Errorf("conf: bindnetaddr %s is link-local: use a nodelist, or a global or unique local address (fd00::/8)", a)
		}
		cfg.Links = append(cfg.Links, newLink(c, l, a, true))
	}
	if err := checkGroups(c, cfg.Links); err != nil {
		return err
	}
	cfg.Self, cfg.Name = c.LocalID(cfg.Links[0].Local), s.Machine.Hostname
	if cfg.Self == 0 {
		return errors.New("conf: totem.nodeid is required, because an ID cannot be derived from an IPv6 address")
	}
	return nil
}

// resolveNodelist resolves the nodelist's addresses, using one address family per link.
func resolveNodelist(s Source, c *conf.Config, local *conf.NodeConf) ([]map[int]netip.Addr, error) {
	out := make([]map[int]netip.Addr, len(c.Nodes))
	for i := range out {
		out[i] = map[int]netip.Addr{}
	}
	for l := range conf.MaxLinks {
		all := map[int][]netip.Addr{}
		for i, n := range c.Nodes {
			if n.Addrs[l] == "" {
				continue
			}
			as, err := s.Machine.Addresses(n.Addrs[l])
			if err != nil || len(as) == 0 {
				return nil, fmt.Errorf("conf: ring%d_addr %q of node %d: %w (use an IP address, or fix /etc/hosts)",
					l, n.Addrs[l], n.ID, err)
			}
			all[i] = as
		}
		dropAccidentalAddresses(c, l, all)
		family, err := commonFamily(c, l, all)
		if err != nil {
			return nil, err
		}
		loops := 0
		for i, as := range all {
			a, _ := firstAddrOfFamily(as, family)
			out[i][l] = a
			if a.IsLoopback() {
				loops++
			}
		}
		if a := out[local.Pos][l]; a.IsLoopback() && loops < len(all) {
			return nil, fmt.Errorf("conf: ring%d_addr %q of this node resolves to %s, "+
				"which the other nodes cannot reach: "+
				"use an IP address, or remove the name from the loopback entry in /etc/hosts",
				l, local.Addrs[l], a)
		}
	}
	return out, nil
}

// dropAccidentalAddresses removes the link-local addresses to which host names have resolved, because a machine may
// have assigned itself such an address. It keeps the IPv4 ones if no node has any other kind, as on a direct cable.
func dropAccidentalAddresses(c *conf.Config, l int, all map[int][]netip.Addr) {
	isRoutable := func(a netip.Addr) bool { return !a.IsLinkLocalUnicast() }
	isCable := !slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(all))...), isRoutable)
	for i, as := range all {
		if _, err := netip.ParseAddr(c.Nodes[i].Addrs[l]); err != nil {
			all[i] = slices.DeleteFunc(slices.Clone(as), func(a netip.Addr) bool {
				return a.IsLinkLocalUnicast() && (!isCable || a.Unmap().Is6())
			})
		}
	}
}

// commonFamily returns the most preferred IP version for which every node has an
// address on link l.
func commonFamily(c *conf.Config, l int, all map[int][]netip.Addr) (int, error) {
	var lacks []string
	for _, family := range c.Families() {
		without := ""
		for _, i := range slices.Sorted(maps.Keys(all)) {
			if _, ok := firstAddrOfFamily(all[i], family); !ok {
				without = c.Nodes[i].Addrs[l]
				break
			}
		}
		if without == "" {
			return family, nil
		}
		lacks = append(lacks, fmt.Sprintf("%q has no IPv%d address", without, family))
	}
	return 0, fmt.Errorf("conf: the nodes' ring%d_addr values have no usable IP version in common: "+
		"%s (all addresses of a link must have the same IP version, and totem.ip_version must allow it)",
		l, strings.Join(lacks, ", "))
}

// firstAddrOfFamily returns the first address of the given IP version.
func firstAddrOfFamily(as []netip.Addr, family int) (netip.Addr, bool) {
	for _, a := range as {
		a = a.Unmap()
		if a.Is6() == (family == 6) {
			return a, true
		}
	}
	return netip.Addr{}, false
}

func wireLinks(c *conf.Config, cfg *engine.Config) []transport.LinkConfig {
	var out []transport.LinkConfig
	for _, l := range cfg.Links {
		out = append(out, transport.LinkConfig{
			Link:  l.Number,
			Bind:  netip.AddrPortFrom(l.Local.WithZone(zoneOf(c, cfg.Self, l.Number)), l.Port),
			Group: l.Group,
			TTL:   max(c.Interfaces[l.Number].TTL, 1),
			DSCP:  c.DSCP,
		})
	}
	return out
}

// zoneOf returns the interface that a node's link-local IPv6 address names, or "". Only the socket needs it.
func zoneOf(c *conf.Config, id messaging.NodeID, link int) string {
	for _, n := range c.Nodes {
		if a, err := netip.ParseAddr(n.Addrs[link]); n.ID == id && err == nil {
			return a.Zone()
		}
	}
	return ""
}

// ipUDPHeaders is the combined size of the IPv6 and UDP headers. The IPv4 header is smaller, so the value is safe
// for IPv4 too.
const ipUDPHeaders = 48

// maxPacket is the largest ring packet that fits the receive buffers.
const maxPacket = 8192

func totemConfig(c *conf.Config, self messaging.NodeID) totem.Config {
	t, f := totem.DefaultConfig(self, max(len(c.Nodes), 1)), c.Timers
	t.HoldForSync = true
	t.Token = c.Token()
	t.TokenRetransmit = f.TokenRetransmit.Millis(0)
	t.Join = f.Join.Millis(t.Join)
	t.SendJoin = f.SendJoin.Millis(t.SendJoin)
	t.Consensus = f.Consensus.Millis(0)
	t.Patience = tokenPatience(t)
	t.Merge = f.Merge.Millis(t.Merge)
	if f.CancelHoldOnRetransmit.Set {
		t.NoHoldOnRetransmit = f.CancelHoldOnRetransmit.Value == 1
	}
	for _, n := range []struct {
		to   *int
		from conf.Number
	}{
		{&t.TokenRetransmitsBeforeLoss, f.Retransmits},
		{&t.FailToReceive, f.FailRecv},
		{&t.SeqnoUnchanged, f.SeqnoUnchanged},
		{&t.Window, f.WindowSize},
		{&t.MaxMessages, f.MaxMessages},
		{&t.MissCount, f.MissCount},
	} {
		if n.from.Set {
			*n.to = int(n.from.Value)
		}
	}
	t.Hold = f.Hold.Millis(defaultHold(t))
	if size := cmp.Or(c.KnetMTU, c.NetMTU); size != conf.DefaultMTU {
		t.MTU = min(size-ipUDPHeaders-auth.Overhead, maxPacket)
	}
	if c.Transport == conf.Knet {
		usual := totem.DefaultConfig(self, 1)
		t.Window = min(t.Window*knetFrame/t.MTU, usual.Window)
		t.MaxMessages = min(t.MaxMessages*knetFrame/t.MTU, usual.MaxMessages)
	}
	return t
}

// knetFrame is the size of a knet frame in bytes. With the knet transport, corosync interprets window_size and
// max_messages as numbers of knet frames. Quorate counts packets instead, and its packets are smaller because they must
// fit the network MTU. To allow a similar number of bytes, Quorate scales both settings up by the ratio of the two
// sizes. It never raises a setting above Quorate's own default, which is safe on any network.
const knetFrame = 64 << 10

func quorumConfig(s Source, c *conf.Config, self messaging.NodeID) quorum.Config {
	out := c.Voting(self)
	if out.Off {
		s.Log.Warn("every partition counts as quorate because corosync.conf has neither a quorum provider nor a nodelist")
	} else if c.Quorum.Provider == "" {
		s.Log.Warn("quorum.provider is not set; using corosync_votequorum with the votes from the nodelist")
	}
	return out
}
