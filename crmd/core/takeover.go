// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import "github.com/quorate/quorate/messaging"

// noteMissedTakeover records that absent nodes might have taken over the resources while this node had no quorum.
// The record is used when quorum returns. If this node is the DC then, the method calls DoubtAbsentNodes, so that
// the CIB's information about absent nodes is not trusted. If another node is the DC, the method discards the
// record, because the other node relies on its own observations.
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
