// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

const defaultPort = 694

// A medium is a network device that heartbeat used.
type medium struct {
	directive // the first directive that names the device
	device    string
	peers     []string // the addresses in the device's ucast directives
}

// convertLinks determines the address of each node on each network device. The ha.cf file does not have all of
// these addresses: a bcast line has none, and a ucast line has only the peer's address. The missing addresses are
// derived from this machine's networks.
func (c *converter) convertLinks() {
	media := c.media()
	if len(media) == 0 {
		at := c.config.last("serial", "rds", "tipc").at
		c.Errorf(at, "no heartbeat media defined, or only serial, rds or tipc media, which are not supported: "+
			"add a bcast, mcast or ucast line")
	}
	if len(media) == 0 || len(c.Nodes) == 0 {
		return
	}
	named := false
	for _, m := range media {
		switch addrs := c.addresses(m); {
		case !slices.Contains(addrs, ""):
			c.addLink(m, addrs)
		case c.self >= 0:
			c.Warnf(m.at, "the link on %s is left out, because the addresses of some nodes on that interface are unknown: "+
				"add a line `ucast %[1]s ADDRESS` for each node", m.device)
		case !named:
			named = true
			c.addLink(m, c.Names())
			if len(m.peers) > 0 {
				c.Warnf(m.at, "node names are used as link addresses, because `ucast %s %s` does not give an address for "+
					"every node: add a ucast line for each node, or run the conversion on a cluster node",
					m.device, strings.Join(m.peers, " "))
			}
		default:
			for i, n := range c.Nodes {
				addrs[i] = linkName(n.Name, m.device)
			}
			c.addLink(m, addrs)
			c.Warnf(m.at, "the nodes' addresses on %s are unknown: define %s in /etc/hosts, or add a ucast line for each node",
				m.device, strings.Join(addrs, " and "))
		}
	}
	if len(c.Nodes[0].Links) == 0 {
		c.linkByNames(media[0].at)
	}
}

// linkByNames uses the node names as link addresses. It is the fallback if the real
// addresses are unknown.
func (c *converter) linkByNames(at plan.Place) {
	for i, name := range c.Names() {
		if !slices.ContainsFunc(c.resolve(name), netip.Addr.IsGlobalUnicast) {
			c.Errorf(at, "node %s has no address that other nodes can reach: "+
				"add its address to /etc/hosts, or add a ucast line for each node", name)
		}
		c.Nodes[i].AddLink(name, "the node name serves as the address, "+
			"because the addresses of the interfaces in ha.cf are unknown")
	}
}

// linkName returns the /etc/hosts name, such as "node1-eth1", for a node's address on an additional
// network device.
func linkName(node, device string) string {
	short, _, _ := strings.Cut(node, ".")
	return short + "-" + device
}

func (c *converter) addLink(m *medium, addrs []string) {
	if slices.ContainsFunc(c.Nodes[0].Links, func(s plan.Setting) bool { return s.Value == addrs[0] }) {
		c.Warnf(m.at, "the link on %s is left out, because it has the same addresses as another link", m.device)
		return
	}
	for i, a := range addrs {
		c.Nodes[i].AddLink(a, m.withLocation(m.name+" "+m.device))
	}
}

// addresses returns each node's address on a network device, with "" for unknown
// addresses.
func (c *converter) addresses(m *medium) []string {
	addrs := make([]string, len(c.Nodes))
	var unclaimed []string
	for _, peer := range m.peers {
		if i := c.findAddressOwner(m, peer); i >= 0 && addrs[i] == "" {
			addrs[i] = peer
		} else {
			unclaimed = append(unclaimed, peer)
		}
	}
	complete := len(m.peers) == len(addrs)
	peersOnly := c.self >= 0 && addrs[c.self] == "" && len(m.peers) == len(addrs)-1
	for i, n := range c.Nodes {
		switch {
		case addrs[i] != "":
		case complete || peersOnly && i != c.self:
			addrs[i], unclaimed = unclaimed[0], unclaimed[1:]
		case c.self >= 0:
			addrs[i] = c.resolveOnDevice(m.device, n.Name, i == c.self)
		}
	}
	if c.self >= 0 && addrs[c.self] == "" {
		addrs[c.self] = c.localAddress(m.device, addrs[(c.self+1)%len(addrs)])
	}
	return addrs
}

// findAddressOwner returns the index of the node that a ucast address belongs to, or -1 if that is unknown.
func (c *converter) findAddressOwner(m *medium, peer string) int {
	for _, a := range c.resolve(peer) {
		if slices.ContainsFunc(c.in.Devices[m.device], func(p netip.Prefix) bool { return p.Addr() == a }) {
			return c.self
		}
		if i := slices.IndexFunc(c.Nodes, func(n plan.Node) bool { return slices.Contains(c.resolve(n.Name), a) }); i >= 0 {
			return i
		}
	}
	return slices.Index(c.Names(), strings.ToLower(peer))
}

// resolveOnDevice resolves a node's name and returns an address that is in one of the networks
// of the given network device.
func (c *converter) resolveOnDevice(device, node string, own bool) string {
	for _, name := range []string{node, linkName(node, device)} {
		for _, a := range c.resolve(name) {
			near := func(p netip.Prefix) bool { return p.Addr() == a || !own && p.Contains(a) }
			if !a.IsLinkLocalUnicast() && slices.ContainsFunc(c.in.Devices[device], near) {
				return a.String()
			}
		}
	}
	return ""
}

// localAddress returns this machine's address on a network device. It prefers an address in the same network as
// the peer. If the device has no such address, the method returns an address with the same IP version as the
// peer's address. If several addresses qualify, the method takes the first one, because a device lists its
// permanent addresses before its floating addresses.
func (c *converter) localAddress(device, peer string) string {
	routed := ""
	for _, a := range c.resolve(peer) {
		for _, p := range c.in.Devices[device] {
			if p.Contains(a) {
				return p.Addr().String()
			}
			if routed == "" && p.Addr().Is4() == a.Is4() && p.Addr().IsGlobalUnicast() {
				routed = p.Addr().String()
			}
		}
	}
	return routed
}

// resolve returns a host's addresses. They are sorted, so that all nodes choose the same address.
func (c *converter) resolve(host string) []netip.Addr {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}
	}
	if c.self < 0 || host == "" {
		return nil
	}
	return slices.SortedFunc(slices.Values(c.in.Resolve(host)), netip.Addr.Compare)
}

func (c *converter) media() []*medium {
	var media []*medium
	use := func(d directive, device string) *medium {
		if i := slices.IndexFunc(media, func(m *medium) bool { return m.device == device }); i >= 0 {
			return media[i]
		}
		if _, ok := c.in.Devices[device]; !ok && c.self >= 0 {
			c.Errorf(d.at, "IP interface [%s] does not exist: run `ip link` to list this machine's interfaces", device)
		}
		media = append(media, &medium{directive: d, device: device})
		return media[len(media)-1]
	}
	for _, d := range c.config {
		switch d.name {
		case "bcast", "udp":
			for _, device := range d.args {
				use(d, device)
			}
		case "mcast", "mcast6":
			use(d, d.value())
			c.multicast(d)
		case "ucast", "ucast6":
			if m := use(d, d.value()); len(d.args) < 2 {
				c.Errorf(d.at, "%s %s is missing the peer's address or host name", d.name, d.value())
			} else if c.checkHost(d, d.args[1]) && !slices.Contains(m.peers, d.args[1]) {
				m.peers = append(m.peers, d.args[1])
			}
		case "udpport":
			c.port(d, d.value())
		case "serial", "rds", "tipc", "baud", "hopfudge":
			c.Warnf(d.at, "%s %s has no effect: all links use UDP; for a redundant link, add a second network", d.name, d.rest)
		}
	}
	if c.Port == 0 && len(media) > 0 {
		c.Notef(media[0].at, "firewalls must allow UDP port 5405 and one more port for each additional link "+
			"(5406 and so on); port %d is no longer used", defaultPort)
	}
	return media
}

// checkHost reports whether a word is an address or a valid host name, and adds an error if it is not.
func (c *converter) checkHost(d directive, word string) bool {
	_, err := netip.ParseAddr(word)
	ok := err == nil || strings.Trim(strings.ToLower(word), hostCharacters) == "" && strings.Trim(word, "0123456789.") != ""
	if !ok {
		c.Errorf(d.at, "%s: %+q is neither an address nor a host name", d.name, word)
	}
	return ok
}

func (c *converter) multicast(d directive) {
	if len(d.args) > 1 {
		if a, err := netip.ParseAddr(d.args[1]); err != nil || !a.IsMulticast() {
			c.Errorf(d.at, "%s: %q is not a multicast address, such as 239.0.0.1", d.name, d.args[1])
		}
	}
	if len(d.args) < 3 {
		c.Errorf(d.at, "%s is missing its group address or port: write %[1]s DEVICE GROUP PORT TTL 0", d.name)
		return
	}
	c.port(d, d.args[2])
}

func (c *converter) port(d directive, word string) {
	switch n, err := strconv.ParseUint(word, 10, 16); {
	case err != nil || n == 0:
		c.Errorf(d.at, "%s: %q is not a valid port: expected a number from 1 to 65535", d.name, word)
	case n != defaultPort:
		c.Port = int(n)
	}
}
