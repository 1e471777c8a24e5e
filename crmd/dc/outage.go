// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/pengine/status"
)

// OnOutage records in the status section which daemons a node reports as unusable.
//
// If the node's executor is unusable and no other node can take over, OnOutage also restarts the timeouts of the
// node's actions. Those actions have not run. If they timed out and were recorded as failed, their resources would
// stay stopped even after the executor returned.
func (d *Controller) OnOutage(n *peer.Node, o *wire.Outage) {
	if slices.Contains(strings.Fields(o.Daemons), string(step.ExecutorDaemon)) && !d.hasUsableNode() {
		d.transitions.noteProgress(n.Name)
	}
	d.transitions.releaseSelfIfStalled()
	// The CIB may not show the previous report yet, because two reports can arrive together after a stall of the ring.
	if d.Stale || d.Seen.Attr(n.UUID(), crmd.AttrUnusableDaemons) == o.Daemons && d.recordedOutages[n.Name] == o.Daemons {
		return
	}
	d.recordedOutages[n.Name] = o.Daemons
	d.writer.setAttr(cib.AttrUpdate{Node: n.Name, Name: crmd.AttrUnusableDaemons, Value: o.Daemons, Delete: o.Daemons == ""}, nil)
}

// hasUsableNode reports whether any online node has a working executor and CIB daemon.
func (d *Controller) hasUsableNode() bool {
	return slices.ContainsFunc(d.Peers.All(), func(n *peer.Node) bool { return n.Online() && !n.VitalOutage })
}

// EndsSchedulerRun reports whether the expiry of a timer means that the scheduler has not answered in time.
func (d *Controller) EndsSchedulerRun(timer string) bool {
	return timer == timerCompute && d.transitions.computing != 0
}

// IsFencing reports whether this DC is waiting for a fence device.
func (d *Controller) IsFencing() bool { return len(d.fencer.operations) > 0 }

// IsNotifying reports whether the current transition owes notifications for actions that have already begun. Another
// DC would not send them.
func (d *Controller) IsNotifying() bool {
	r := d.transitions.run
	return r != nil && r.ledger.OwesNotifications()
}

// HelplessChanged handles a node that has become unable to manage its resources, or able again. Such a node counts as lost.
func (d *Controller) HelplessChanged(n *peer.Node) {
	d.states.syncNodeStates()
	d.transitions.failActionsOn(n)
	d.transitions.invalidate("the daemons of " + n.Name + " have failed or recovered")
}

// holdsManaged reports whether a node holds a resource that the cluster would recover after its fencing.
func (s *nodeStates) holdsManaged(n *peer.Node) bool {
	c := s.Configuration()
	if node := c.FindNode(n.Name); node != nil && value.True(node.Attrs["maintenance"]) || value.True(s.Seen.Attr(n.UUID(), "maintenance")) {
		return false
	}
	return !s.Options.Bool("maintenance-mode") && slices.ContainsFunc(s.Roll.Holds(view.Machine(n)), func(h hold.Hold) bool {
		r := c.FindResource(status.StripInstance(h.Resource), status.MatchBasename)
		return r == nil && s.Options.Bool("stop-orphan-resources") || r != nil && r.Is(status.Managed)
	})
}
