// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
)

// minTimer is the minimum value of most timers, in milliseconds.
const minTimer = 30

// checkConsistency reports errors that involve more than one line.
func (b *builder) checkConsistency() {
	b.membersToNodes()
	b.checkNodes()
	b.checkTimers()
	b.checkQuorum()
	c := b.cfg
	if _, err := ReadUrgency(c.SchedRR, c.Priority); err != nil {
		b.addError(b.lineOf("system.priority"), "%s", err)
	}
	if c.Transport == UDP && len(c.Nodes) == 0 && c.Interfaces[0].BindNet == "" {
		b.addError(b.lineOf("totem.transport", "totem"), "transport udp needs totem.interface.bindnetaddr or a nodelist")
	}
	if c.Transport != UDP && len(c.Nodes) == 0 {
		// Configuration files from old tutorials have an interface section but no transport setting. Corosync 1
		// and 2 used multicast for such a file, so Quorate uses multicast too.
		if c.Interfaces[0].BindNet != "" {
			c.Transport = UDP
			c.Warnings = append(c.Warnings, Warning{
				c.File, b.lineOf("totem.interface"),
				"there is no nodelist, so transport udp (multicast) is used, as in corosync 1 and 2",
			})
		} else {
			b.addError(b.lineOf("nodelist", "totem"), "nodelist is missing: list each node with ring0_addr and nodeid")
		}
	}
	b.checkBroadcast()
}

// checkBroadcast warns about interface keys that conflict with broadcast.
func (b *builder) checkBroadcast() {
	for _, l := range slices.Sorted(maps.Keys(b.cfg.Interfaces)) {
		switch f := b.cfg.Interfaces[l]; {
		case !f.Broadcast:
		case b.cfg.Transport != UDP:
			b.warn(b.lineOf("totem.interface.broadcast"), "broadcast has no effect with transport %s, "+
				"which sends packets to each node separately",
				b.cfg.Transport)
		case f.McastAddr.IsValid():
			b.warn(b.lineOf("totem.interface.mcastaddr"), "mcastaddr has no effect because broadcast is set")
		}
	}
}

// membersToNodes turns the member sections of old udpu files into a nodelist.
func (b *builder) membersToNodes() {
	if len(b.cfg.Nodes) > 0 {
		return
	}
	for i, addr := range b.cfg.Interfaces[0].Members {
		n := NodeConf{Pos: i, Addrs: map[int]string{0: addr}, Votes: 1, Line: 1}
		for l := 1; l < MaxLinks; l++ {
			if m := b.cfg.Interfaces[l].Members; i < len(m) {
				n.Addrs[l] = m[i]
			}
		}
		b.cfg.Nodes = append(b.cfg.Nodes, n)
	}
}

func (b *builder) checkNodes() {
	c := b.cfg
	if len(c.Nodes) > MaxNodes {
		b.addError(c.Nodes[MaxNodes].Line, "nodelist has %d nodes, but the maximum is %d", len(c.Nodes), MaxNodes)
		return
	}
	ids, names := map[messaging.NodeID]int{}, map[string]int{}
	addrs := map[string]int{}
	for i := range c.Nodes {
		n := &c.Nodes[i]
		if len(n.Addrs) == 0 {
			b.addError(n.Line, "node has no ring0_addr")
			continue
		}
		if n.ID == 0 {
			n.ID = AutoID(n.Addrs[0], c.ClearHighBit)
		}
		if n.ID == 0 {
			b.addError(n.Line, "node has no nodeid, which is required if ring0_addr is not an IPv4 address")
		}
		if at, ok := ids[n.ID]; ok && n.ID != 0 {
			b.addError(n.Line, "nodeid %d is used by the node at line %d too", n.ID, at)
		}
		ids[n.ID] = n.Line
		if at, ok := names[n.Name]; ok && n.Name != "" {
			b.addError(n.Line, "name %q is used by the node at line %d too", n.Name, at)
		}
		names[n.Name] = n.Line
		for _, link := range slices.Sorted(maps.Keys(n.Addrs)) {
			a := n.Addrs[link]
			if fault := c.addressProblem(a); fault != "" {
				b.addError(n.Line, "the node's address %s %s", a, fault)
			}
			key := a
			if plain, _, hasZone := strings.Cut(a, "%"); hasZone {
				// A link-local address has to be unique only on its link, whatever the nodes call their interfaces.
				key = fmt.Sprint(plain, " on link ", link)
			}
			if at, ok := addrs[key]; ok {
				b.addError(n.Line, "address %s is used by the node at line %d too", a, at)
			}
			addrs[key] = n.Line
		}
	}
}

// addressProblem returns the reason why addr cannot be a node's address, or "". Host
// names are not checked.
func (c *Config) addressProblem(addr string) string {
	a, err := netip.ParseAddr(addr)
	if err != nil {
		return ""
	}
	version := 6
	if a.Unmap().Is4() {
		version = 4
	}
	switch {
	case a.Is4In6():
		return "is an IPv4-mapped IPv6 address: use " + a.Unmap().String()
	case version == 6 && a.IsLinkLocalUnicast() && a.Zone() == "":
		return "is link-local, so it needs the name of that node's interface, as in " + addr + "%eth1"
	case a.Zone() != "" && !a.IsLinkLocalUnicast():
		return "names an interface, but is not link-local: use " + a.WithZone("").String()
	case a.IsUnspecified() || a.IsMulticast():
		return "is not a unicast address"
	case !slices.Contains(c.Families(), version):
		return fmt.Sprintf("has an IP version that is not allowed by ip_version (or by its default for transport %s)", c.Transport)
	}
	return ""
}

// AutoID derives a node ID from an IPv4 address as corosync does on x86, by reading its
// bytes in little-endian order. It returns 0 for any other address.
func AutoID(addr string, clearHighBit bool) messaging.NodeID {
	a, err := netip.ParseAddr(addr)
	if err != nil || !a.Unmap().Is4() {
		return 0
	}
	q := a.Unmap().As4()
	id := uint32(q[0]) | uint32(q[1])<<8 | uint32(q[2])<<16 | uint32(q[3])<<24
	if clearHighBit {
		id &= 1<<31 - 1
	}
	return messaging.NodeID(id)
}

func (b *builder) checkTimers() {
	t := &b.cfg.Timers
	for _, f := range []struct {
		name string
		n    Number
		min  uint64
	}{
		{"token", t.Token, minTimer},
		{"token_retransmit", t.TokenRetransmit, minTimer},
		{"join", t.Join, minTimer},
		{"consensus", t.Consensus, minTimer},
		{"merge", t.Merge, minTimer},
		{"downcheck", t.Downcheck, minTimer},
		{"hold", t.Hold, 14},
		{"link_down_timeout", t.LinkDown, 100},
		{"node_down_timeout", t.NodeDown, 100},
		{"heartbeat_interval", t.HeartbeatInterval, 10},
	} {
		if f.n.Set && f.n.Value < f.min {
			b.addError(b.lineOf("totem."+f.name), "The %s timeout parameter (%d ms) may not be less than (%d ms)",
				f.name, f.n.Value, f.min)
		}
	}
	if t.Consensus.Set && t.Join.Set && t.Consensus.Value < t.Join.Value {
		b.addError(b.lineOf("totem.consensus"), "The consensus timeout parameter (%d ms) may not be less than join (%d ms)",
			t.Consensus.Value, t.Join.Value)
	}
}
