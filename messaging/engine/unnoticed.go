// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
)

// This file delays the report of a loss that the lost node cannot have noticed yet. If a node joins, leaves or restarts
// while a member is silent, the negotiation excludes the silent member after only the consensus timeout. If that member
// is merely cut off, it keeps its quorum until Link.Tolerance has passed. Without fencing, the other nodes would start
// its resources in the meantime. The new ring therefore counts its votes only when the link monitor's wait has ended.

// unnoticedLosses tracks the lost members that the link monitor still tolerates.
type unnoticedLosses struct {
	nodes         []messaging.NodeID
	operationalAt time.Duration // the last tick at which no membership was being negotiated
}

// isTolerated reports whether the link monitor is waiting for a silent node.
func (e *Engine) isTolerated(id messaging.NodeID) bool {
	return slices.ContainsFunc(e.links.Silences(), func(s messaging.Silence) bool { return s.Node == id })
}

// noteUnnoticedLosses records the silent members that a transitional configuration has lost to the consensus timeout.
// A shorter negotiation means that another member has accused them, because it has evidence or its own wait has ended.
func (e *Engine) noteUnnoticedLosses(c *totem.ConfChange) {
	u, timeouts := &e.detection.unnoticed, e.cfg.Totem
	timeouts.Derive()
	if e.cfg.Link.Tolerance <= e.cfg.Link.NodeLimit || e.cfg.Clock.Now()-u.operationalAt < timeouts.Consensus {
		return
	}
	for _, id := range c.Left {
		if !slices.Contains(c.LeftClean, id) && e.isTolerated(id) {
			e.cfg.Log.Info("a ring has formed without a silent member; waiting for the rest of its timeout", "node", uint32(id))
			u.nodes = append(u.nodes, id)
		}
	}
}

// skipNeedlessWait ends the wait for the nodes that are in the new ring. A ring that cannot have quorum waits for
// nobody, so that its members stop their resources as early as possible.
func (e *Engine) skipNeedlessWait(members []messaging.NodeID) {
	u := &e.detection.unnoticed
	u.nodes = slices.DeleteFunc(u.nodes, func(id messaging.NodeID) bool {
		return slices.Contains(members, id) || e.votes.Hopeless(members)
	})
}

// checkUnnoticedLosses releases the sync message once every lost member has been heard again or declared down.
func (e *Engine) checkUnnoticedLosses() {
	u := &e.detection.unnoticed
	if e.core.State() == totem.Operational {
		u.operationalAt = e.cfg.Clock.Now()
	}
	before := len(u.nodes)
	u.nodes = slices.DeleteFunc(u.nodes, func(id messaging.NodeID) bool { return !e.isTolerated(id) })
	if len(u.nodes) < before {
		e.updateMonitoredMembers()
		e.releaseSync()
	}
}
