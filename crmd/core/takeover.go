// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import "github.com/quorate/quorate/messaging"

// noteMissedTakeover tracks whether absent nodes might have taken over the resources while this node had no quorum. It
// sets c.missedTakeover while such a takeover is possible, and clears the flag when quorum returns. If this node is the
// DC when quorum returns, the method calls DoubtAbsentNodes, so that the DC distrusts what the CIB says about absent
// nodes. If another node is the DC, that node relies on its own observations instead.
func (c *Core) noteMissedTakeover() {
	switch {
	case c.node.MayMissTakeover():
		c.missedTakeover = true
	case !c.missedTakeover || !c.view.Quorum.Quorate:
	case c.dc != nil:
		c.missedTakeover = false
		c.dc.DoubtAbsentNodes()
	case c.node.Joined() && c.view.DC != (messaging.MemberID{}):
		c.missedTakeover = false
	}
}
