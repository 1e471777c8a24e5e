// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"net/netip"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
)

// losesLastLink reports whether a change of the configuration could disconnect a peer, which would then be fenced. At
// least one link on which the peer is heard must remain. That link may move only if all links to the peer work, because it
// might otherwise move to the failed network. A link that loses packets counts as failed if another one does not.
func losesLastLink(peer messaging.NodeID, old, next *Config, states []link.State) bool {
	var working []int
	isAnyDown := false
	isAnyWell := slices.ContainsFunc(states, func(s link.State) bool { return s.Peer == peer && s.Up && s.Well })
	for _, s := range states {
		switch {
		case s.Peer != peer:
		case s.Up && (s.Well || !isAnyWell):
			working = append(working, s.Link)
		default:
			isAnyDown = true
		}
	}
	isListed := slices.ContainsFunc(next.Nodes, func(n Node) bool { return n.ID == peer })
	return isListed && len(working) > 0 && !slices.ContainsFunc(working, func(number int) bool {
		ends := next.linkEnds(peer, number)
		return ends.local.IsValid() && ends.remote.IsValid() && (!isAnyDown || ends == old.linkEnds(peer, number))
	})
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
