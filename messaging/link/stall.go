// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file keeps the waits for overlapping silences from adding up. The ring delivers nothing while any member is
// silent, and the watchdog leases of the healthy nodes have room for only one Config.Tolerance.

// stallEndsAfter is how long all members must be heard before a stall counts as over. The controllers need that time to
// renew their watchdog leases.
const stallEndsAfter = time.Second

// A stall is a period in which at least one member is unusually silent, apart from short gaps.
type stall struct {
	length time.Duration // the time since the stall began, or 0 if there is no stall
	gap    time.Duration // the time since a member was last unusually silent
}

// tickStall begins, extends or ends the current stall. A pause of this process counts too, so that this node notices a
// subsequent isolation when its peers do.
func (c *Core) tickStall(step time.Duration) {
	longest := c.late
	step = max(step, c.late)
	for _, id := range c.members {
		if c.Up(id) {
			longest = max(longest, c.peerSilence(id))
		}
	}
	switch s := c.stall; {
	case longest >= c.unusualSilence():
		c.stall = stall{length: max(s.length+step, longest)}
	case s.length > 0 && s.gap < stallEndsAfter:
		c.stall = stall{length: s.length + step, gap: s.gap + step}
	default:
		c.stall = stall{}
	}
}

// silenceLimit returns how long a peer's current silence is tolerated. The result is less than Config.NodeLimit only if
// Config.Tolerance is in force, and the peer fell silent late in a long stall.
func (c *Core) silenceLimit(id messaging.NodeID) time.Duration {
	left := c.cfg.NodeLimit + c.extraWait() - c.peers[id].suspicion.priorStall
	return min(c.cfg.NodeLimit, max(left, c.extraWait(), c.configured.RefusedSilence))
}
