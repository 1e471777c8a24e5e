// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
)

// A device may say that a node is fenced while the machine runs on. A switch that was
// just turned off is right: the node leaves the ring within a second. One that turned
// another machine off is not. A device that cuts nodes off from disks or network is
// right too, and the machine stays. Nobody can tell which it is, so nothing that ran
// there starts elsewhere before the node has left the ring, or its controller has
// stopped everything and left the group: it hears of the fencing as all do.

// doubtLasts is how long that may take: the node's own limit, and then the time for the
// ring to notice that it has reset itself.
const doubtLasts = local.FencedLimit + local.FencedLimit/3

// ringNotices is how long the ring may take to notice that a machine was switched off.
// One that leaves it later is lost anew, and may be running.
const ringNotices = 10 * time.Second

// fenced takes in how the fencing of a node ended.
func (c *Core) fenced(n *peer.Node, e fencing.Event) {
	v := c.view
	if e.State != fencing.StateSuccess {
		if !e.Abandoned {
			delete(v.InDoubt, n.ID)
		}
		return
	}
	delete(v.LostAt, n.ID)
	delete(v.Untold, n.ID)
	if n.Ring && !e.Manual() && !v.Left[n.ID] {
		if _, known := v.InDoubt[n.ID]; known {
			return
		}
		d := view.Doubt{Event: e, Member: n.Member, Until: v.Now.Mono + doubtLasts, CutsOff: v.CutsOff(e.Device)}
		if !d.CutsOff || n.Online() {
			v.InDoubt[n.ID] = d
			c.settleDoubts()
			return
		}
		v.Untold[n.ID] = d
	}
	v.ExpectDown[n.ID], v.Left[n.ID] = true, n.Ring
}

// isDown ends the doubt about a node: nothing runs there that may run elsewhere.
func (c *Core) isDown(n *peer.Node) {
	v := c.view
	d, doubted := v.InDoubt[n.ID]
	if !doubted {
		return
	}
	delete(v.InDoubt, n.ID)
	v.ExpectDown[n.ID], v.Left[n.ID] = true, n.Ring
	if c.dc != nil {
		c.dc.Down(n, d.Event)
	}
}

// offRing takes in that a node has left the ring.
func (c *Core) offRing(n *peer.Node) {
	if d := c.view.InDoubt[n.ID]; d.CutsOff || c.view.Now.Mono < d.Until-doubtLasts+ringNotices {
		c.isDown(n)
		return
	}
	c.settleDoubts()
}

// settleDoubts ends the doubts about nodes that neither left nor stopped in time.
func (c *Core) settleDoubts() {
	v := c.view
	next := time.Duration(0)
	for _, id := range slices.Sorted(maps.Keys(v.InDoubt)) {
		d, n := v.InDoubt[id], v.Peers.Get(id)
		late := d.Until <= v.Now.Mono
		back := n.Online() && n.Member != d.Member
		switch {
		case !late && !back && n.Ring:
			if next == 0 || d.Until < next {
				next = d.Until
			}
		case late && d.CutsOff:
			c.believe(n)
		case c.dc != nil && n.ID != v.Cfg.Self && !d.Refuted:
			d.Refuted = true
			v.InDoubt[id] = d
			c.refute(n, d.Event, back)
		}
	}
	if next > 0 {
		v.Emit(step.SetTimer{Name: timerDoubt, At: next})
	}
	c.tellUntold()
}

// believe takes the word of a device that cuts nodes off, though the node has not said
// that it has stopped everything.
func (c *Core) believe(n *peer.Node) {
	c.view.Untold[n.ID] = c.view.InDoubt[n.ID]
	c.isDown(n)
}

// tellUntold has controllers hear of the fencing of their node that were not there then.
// What has run on since must stop before the device lets the node in again.
func (c *Core) tellUntold() {
	v := c.view
	if c.dc == nil {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(v.Untold)) {
		if n, d := v.Peers.Get(id), v.Untold[id]; n.Online() && n.Member != d.Member {
			delete(v.Untold, id)
			e := wire.FenceEvent(d.Event)
			e.ID = v.Cfg.NewID()
			v.Send(&wire.Message{FenceEvent: &e})
		}
	}
}

// refute tells all that a node was not fenced, whatever the device says.
func (c *Core) refute(n *peer.Node, was fencing.Event, back bool) {
	e := wire.FenceEvent(was)
	e.ID, e.State, e.Joined, e.Completed = c.view.Cfg.NewID(), fencing.StateFailed, false, c.view.Now.Wall
	switch {
	case !n.Ring:
		e.Why = "the node ran on after device " + e.Device + " said that it worked, and is lost now"
	case back:
		e.Why = "the node is a member of the cluster again"
	default:
		e.Why = "device " + e.Device + " says that it worked, and the node is in the ring still"
	}
	c.view.Send(&wire.Message{FenceEvent: &e})
}
