// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"net/netip"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
)

// losesLastLink reports whether the next configuration could disconnect a peer. A disconnected peer would be fenced.
// The next configuration must keep at least one good link to the peer. If the peer has no good link, the engine sends
// on all links that are up. The next configuration must then keep all of those links.
//
// If the configuration changes a link's addresses, the link normally counts as removed, because the new addresses might
// be on a faulty network. The link counts as kept only if it is the only link, or if all links to the peer are good.
func losesLastLink(peer messaging.NodeID, old, next *Config, states []link.State) bool {
	if !slices.ContainsFunc(next.Nodes, func(n Node) bool { return n.ID == peer }) {
		return false
	}
	links := slices.DeleteFunc(slices.Clone(states), func(s link.State) bool { return s.Peer != peer })
	mayMove := len(links) == 1 || !slices.ContainsFunc(links, func(s link.State) bool { return !s.Good })
	remains := func(s link.State) bool {
		ends := next.linkEnds(peer, s.Link)
		return ends.local.IsValid() && ends.remote.IsValid() && (mayMove || ends == old.linkEnds(peer, s.Link))
	}
	if slices.ContainsFunc(links, func(s link.State) bool { return s.Good }) {
		return !slices.ContainsFunc(links, func(s link.State) bool { return s.Good && remains(s) })
	}
	return slices.ContainsFunc(links, func(s link.State) bool { return s.Up && !remains(s) })
}

// linkEnds holds the addresses of a link to a peer. An address that is not configured is the zero value.
type linkEnds struct{ local, remote netip.Addr }

func (c *Config) linkEnds(peer messaging.NodeID, number int) (ends linkEnds) {
	if i := slices.IndexFunc(c.Links, func(l Link) bool { return l.Number == number }); i >= 0 {
		ends.local = c.Links[i].Local
	}
	if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.ID == peer }); i >= 0 {
		ends.remote = c.Nodes[i].Addrs[number]
	}
	return ends
}
