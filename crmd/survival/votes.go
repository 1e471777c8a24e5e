// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survival

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/pengine/status"
)

// hasQuorum reports whether the given surviving nodes have quorum after the other members
// have failed. The argument deviceVote is true if the quorum device votes for the
// survivors.
func (b *baseline) hasQuorum(left []*status.Node, deviceVote bool) bool {
	cores := map[messaging.NodeID]*quorum.Core{}
	for _, n := range b.members {
		core, err := quorum.New(b.voting(ringID(n)))
		if err != nil {
			return false // messagingd would also reject this configuration
		}
		cores[ringID(n)] = core
	}
	form := func(ring uint64, nodes []*status.Node, deviceVote bool) {
		var ids []messaging.NodeID
		infos := map[messaging.NodeID]quorum.Info{}
		for _, n := range nodes {
			id := ringID(n)
			cores[id].DeviceAnswered(deviceVote)
			ids, infos[id] = append(ids, id), cores[id].Info()
		}
		slices.Sort(ids)
		actions := map[messaging.NodeID][]quorum.Action{}
		for _, id := range ids {
			actions[id] = append(cores[id].Synced(ring, ids, infos), cores[id].WindowExpired()...)
		}
		for _, id := range ids {
			deliver(cores, ids, id, actions[id])
		}
	}
	form(1, b.members, true)
	form(2, left, deviceVote)
	return b.cluster.Quorate && cores[ringID(left[0])].Result().Quorate
}

// deliver passes a node's quorum proposals and confirmations to all members. It then delivers the
// members' replies in the same way.
func deliver(cores map[messaging.NodeID]*quorum.Core, members []messaging.NodeID, from messaging.NodeID, actions []quorum.Action) {
	for _, action := range actions {
		replies := map[messaging.NodeID][]quorum.Action{}
		for _, id := range members {
			switch a := action.(type) {
			case *quorum.Propose:
				replies[id] = cores[id].Proposed(from, a.Rule)
			case *quorum.Confirm:
				replies[id] = cores[id].Confirmed(from, a.ID)
			}
		}
		for _, id := range members {
			deliver(cores, members, id, replies[id])
		}
	}
}

func (b *baseline) voting(self messaging.NodeID) quorum.Config {
	if b.Ring == nil {
		cfg := quorum.Config{Self: self, Votes: 1}
		for _, n := range b.cluster.Nodes {
			if !n.Remote {
				cfg.ExpectedVotes++
			}
		}
		cfg.TwoNode = cfg.ExpectedVotes == 2
		return cfg
	}
	cfg := b.Ring.Voting(self)
	if d := b.Ring.Quorum.Device; d.Model != "" {
		cfg.Device = quorum.Device{Name: d.Model, Votes: b.Ring.DeviceVotes(), MasterWins: d.MasterWins}
	}
	cfg, _ = cfg.Normalize()
	cfg.WaitForAll = false // wait_for_all no longer applies once the cluster has had quorum
	return cfg
}

// tieBreakerNode returns the node that the quorum device votes for when all nodes are isolated from each other.
func (b *baseline) tieBreakerNode() *status.Node {
	byID := func(m, n *status.Node) int { return cmp.Compare(ringID(m), ringID(n)) }
	choice := b.Ring.Quorum.Device.Net.TieBreaker
	if choice == "highest" {
		return slices.MaxFunc(b.members, byID)
	}
	if n := b.cluster.FindNodeID(choice); slices.Contains(b.members, n) {
		return n
	}
	return slices.MinFunc(b.members, byID)
}

// ringID returns a node's ID in the ring, which is normally its ID in the CIB. A CIB from another cluster stack
// can have IDs that are not numeric. For such a node, ringID generates a numeric ID.
func ringID(n *status.Node) messaging.NodeID {
	if id, err := strconv.ParseUint(string(n.ID), 10, 32); err == nil && id > 0 {
		return messaging.NodeID(id)
	}
	return messaging.NodeID(1<<31 + n.Index)
}
