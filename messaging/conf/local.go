// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
)

// ErrNotListed indicates that this machine is not in the nodelist.
var ErrNotListed = errors.New("conf: this machine is not in the nodelist")

// A Machine holds the information used to find this machine in the nodelist.
type Machine struct {
	Hostname string
	Prefixes []netip.Prefix // addresses of all interfaces, with their prefix lengths
	// Resolve resolves a host name from the nodelist.
	Resolve func(name string) ([]netip.Addr, error)
	// NodeName, if not empty, is the name of the local node. The name is needed when several nodes run on one
	// machine. The addresses of all those nodes are local, so an address cannot identify the local node.
	NodeName string
}

// Has reports whether an interface of the machine has the address.
func (m *Machine) Has(a netip.Addr) bool {
	for _, p := range m.Prefixes {
		if p.Addr().Unmap() == a.Unmap() {
			return true
		}
	}
	return false
}

// Addresses resolves an address or host name from corosync.conf. It omits the interface of a link-local address,
// because that name means nothing on other machines.
func (m *Machine) Addresses(addr string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(addr); err == nil {
		return []netip.Addr{a.Unmap().WithZone("")}, nil
	}
	if m.Resolve == nil {
		return nil, fmt.Errorf("conf: address %q is not an IP address", addr)
	}
	return m.Resolve(addr)
}

// FindLocal finds the local node in the nodelist. It tries totem.nodeid, then
// m.NodeName, then a local address that belongs to exactly one node, and finally the
// host name.
func (c *Config) FindLocal(m Machine) (*NodeConf, error) {
	if c.NodeID != 0 {
		for i := range c.Nodes {
			if c.Nodes[i].ID == c.NodeID {
				return &c.Nodes[i], nil
			}
		}
		return nil, fmt.Errorf("%w: no node has the nodeid %d, which totem.nodeid specifies", ErrNotListed, c.NodeID)
	}
	if m.NodeName != "" {
		if n := c.byName(m.NodeName); n != nil {
			return n, nil
		}
		return nil, fmt.Errorf("%w: no node is named %q", ErrNotListed, m.NodeName)
	}
	var found []*NodeConf
	for i := range c.Nodes {
		as, err := m.Addresses(c.Nodes[i].Addrs[0])
		if err != nil {
			continue // another node's host name may not resolve on this machine
		}
		// A link-local IPv6 address does not identify a machine, because another link may use the same address.
		if slices.ContainsFunc(as, func(a netip.Addr) bool { return m.Has(a) && (a.Unmap().Is4() || !a.IsLinkLocalUnicast()) }) {
			found = append(found, &c.Nodes[i])
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	for _, name := range hostNames(m.Hostname) {
		if n := c.byName(name); n != nil {
			return n, nil
		}
	}
	if len(found) > 1 {
		return nil, fmt.Errorf("%w: cannot tell which node this machine is, because it has the addresses of %d nodes; "+
			"set totem.nodeid", ErrNotListed, len(found))
	}
	return nil, fmt.Errorf("%w: no node's ring0_addr belongs to this machine, and no node is named %q", ErrNotListed, m.Hostname)
}

func hostNames(host string) []string {
	out := []string{host}
	if short, _, ok := strings.Cut(host, "."); ok {
		out = append(out, short)
	}
	return out
}

func (c *Config) byName(name string) *NodeConf {
	for i := range c.Nodes {
		n := &c.Nodes[i]
		if name != "" && (strings.EqualFold(n.Name, name) || strings.EqualFold(n.Addrs[0], name)) {
			return n
		}
	}
	for i := range c.Nodes {
		short, _, _ := strings.Cut(c.Nodes[i].Name, ".")
		if name != "" && strings.EqualFold(short, name) {
			return &c.Nodes[i]
		}
	}
	return nil
}

// BindAddr returns the local address that a bindnetaddr setting refers to. If the setting is one of the machine's
// addresses, BindAddr returns that address. Otherwise it treats the setting as a network address, and returns the
// machine's first address in that network.
func BindAddr(bindnet string, prefixes []netip.Prefix) (netip.Addr, error) {
	want, err := netip.ParseAddr(bindnet)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("conf: bindnetaddr %q is not an IP address", bindnet)
	}
	for _, p := range prefixes {
		if p.Addr().Unmap() == want {
			return want, nil
		}
	}
	for _, p := range prefixes {
		if p.Masked().Addr().Unmap() == want {
			return p.Addr().Unmap(), nil
		}
	}
	return netip.Addr{}, fmt.Errorf("conf: this machine has no address in the network of bindnetaddr %s", bindnet)
}

// LocalID returns the ID of the local node if corosync.conf has no nodelist. The ID is totem.nodeid if that key is
// set. Otherwise the ID is derived from the address to which the node binds.
func (c *Config) LocalID(bound netip.Addr) messaging.NodeID {
	if c.NodeID != 0 {
		return c.NodeID
	}
	return AutoID(bound.String(), c.ClearHighBit)
}
