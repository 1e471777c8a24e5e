// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// Reconfigure changes the configuration of a running link monitor. The change does not reset the time for which each
// link has been silent.
func (c *Core) Reconfigure(cfg Config) error {
	if err := cfg.validate(); err != nil {
		return err
	}
	resized := cfg.MTU != c.cfg.MTU
	c.configured, c.sizes = cfg, probeSizesUpTo(cfg.MTU)
	c.applyConfig()
	for _, ps := range c.peers {
		for _, l := range ps.links {
			if p := ps.paths[l]; resized {
				p.mtu = pmtu{size: min(baseMTU, cfg.MTU)}
				p.mtu.startSearch()
			}
		}
		c.reroute(ps)
	}
	return nil
}

// Remove stops monitoring a link to a peer. If that was the peer's last link, the peer is
// removed too. If the peer has other links but none of them is up, the peer is reported
// down.
func (c *Core) Remove(peer messaging.NodeID, link int) []Action {
	ps := c.peers[peer]
	if c.path(peer, link) == nil {
		return nil
	}
	ps.paths[link] = nil
	ps.links = slices.DeleteFunc(ps.links, func(l int) bool { return l == link })
	if len(ps.links) > 0 {
		c.reroute(ps)
		return c.checkTimeouts(peer, nil)
	}
	delete(c.peers, peer)
	c.order = slices.DeleteFunc(c.order, func(id messaging.NodeID) bool { return id == peer })
	if !ps.up {
		return nil
	}
	return []Action{&PeerDown{peer, "it is no longer configured"}}
}
