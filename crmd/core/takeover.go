// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import "github.com/quorate/quorate/messaging"

// noteMissedTakeover records that absent nodes may have taken over the resources while this node had no quorum. If
// this node is the DC when quorum returns, it then distrusts what the CIB says about the absent nodes. If another
// node is the DC, the information is not passed on, and that DC relies on its own observations.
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
