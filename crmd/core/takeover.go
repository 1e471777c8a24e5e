// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

// noteMissedTakeover remembers that absent nodes may have taken over while this node had no quorum. When quorum
// returns, it tells the DC if that is this controller. Any other DC judges by what its own controller has seen.
func (c *Core) noteMissedTakeover() {
	switch {
	case c.node.MayMissTakeover():
		c.missedTakeover = true
	case !c.missedTakeover || !c.view.Quorum.Quorate:
	case c.dc != nil:
		c.missedTakeover = false
		c.dc.DoubtAbsentNodes()
	case c.node.Joined():
		c.missedTakeover = false
	}
}
