// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
)

// A NodeLink is one link from this node to a node, which may be this node itself.
type NodeLink struct {
	Number        int
	Local, Remote netip.Addr
	Connected     bool
	MTU           int // the size limit of ring packets, in bytes
}

// LinksTo returns the links to a configured or discovered node, sorted by number.
func (b *Bus) LinksTo(ctx context.Context, node messaging.NodeID) ([]NodeLink, error) {
	e := b.e
	var links []NodeLink
	if err := e.call(ctx, func() {
		states := e.linkStates()
		for _, l := range e.cfg.Links {
			to := NodeLink{Number: l.Number, Local: l.Local, Remote: l.Local, Connected: true, MTU: e.maxPacketSizeTo(node, l.Number)}
			if p := e.peers[node]; p != nil && p.addrs[l.Number].IsValid() {
				to.Remote, to.Connected = p.addrs[l.Number].Addr(), states[linkID{node, l.Number}] == 1
			} else if node != e.cfg.Self {
				continue
			}
			links = append(links, to)
		}
	}); err != nil {
		return nil, err
	}
	if len(links) == 0 {
		return nil, fmt.Errorf("%w: there is no link to node %d", messaging.ErrNoNode, node)
	}
	slices.SortFunc(links, func(a, b NodeLink) int { return cmp.Compare(a.Number, b.Number) })
	return links, nil
}

// A VoteCount holds a quorum view and the details behind it.
type VoteCount struct {
	View            messaging.QuorumView
	HighestExpected uint32
	DeviceName      string // "" if no quorum device is registered
	// Voters holds the last announcement of each node that has been a member since this daemon started.
	Voters map[messaging.NodeID]quorum.Info
}

// Votes returns the current count of the votes. It waits for the engine, so an answer shows that the engine is running.
func (b *Bus) Votes(ctx context.Context) (VoteCount, error) {
	e := b.e
	var count VoteCount
	if err := e.call(ctx, func() {
		r := e.votes.Result()
		count = VoteCount{View: e.View(), HighestExpected: r.Highest, DeviceName: r.Device.Name, Voters: e.votes.Voters()}
	}); err != nil {
		return VoteCount{}, err
	}
	return count, nil
}
