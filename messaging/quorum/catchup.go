// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "slices"

// This file handles reloads that no administrator has requested on this node. Unlike an administrator's reload, they do
// not assert that the absent nodes are down.

// An origin says why the quorum settings change.
type origin uint8

const (
	byAdministrator origin = iota
	byCatchingUp
)

// CatchUp is like [Core.Reconfigure], but applies a reload that this node has missed or has started by itself. The absent
// nodes may still run the former configuration.
func (c *Core) CatchUp(cfg Config) []Action {
	out := c.reconfigure(cfg, byCatchingUp)
	c.caughtUp = true
	if nodes := c.deviceChange.unconfirmed; len(nodes) > 0 {
		out = append(out, &Unconfirmed{slices.Clone(nodes)})
	}
	return out
}

// A reloadProgress holds the fields of a member's [Memory] that can change without a membership change.
type reloadProgress struct {
	full     uint32
	caughtUp bool
}

func (in Info) reloadProgress() reloadProgress {
	if in.Memory == nil {
		return reloadProgress{}
	}
	return reloadProgress{in.Memory.Full, in.Memory.CaughtUp}
}

// finishCatchingUp lowers the expected votes to the configured value after a member has caught up with a reload. A ring
// that forms before all nodes have applied the reload restores the former value. The method therefore waits until all
// nodes are present and have announced the same total, which all members learn at the same point in the message order.
func (c *Core) finishCatchingUp(out []Action) []Action {
	isDue := false
	for _, id := range c.members {
		progress := c.nodes[id].progress
		if progress.full != c.full {
			return out
		}
		isDue = isDue || progress.caughtUp
	}
	if votes, _ := c.nodeVotes(); !isDue || votes+c.cfg.Device.Votes < c.full {
		return out
	}
	c.forgetCatchingUp()
	if c.nodes[c.cfg.Self].info.Expected <= c.cfg.ExpectedVotes {
		return out
	}
	return c.setExpected(out, c.cfg.ExpectedVotes, byCatchingUp)
}

// forgetCatchingUp ends the wait of [Core.finishCatchingUp], because the members have agreed on the expected votes.
func (c *Core) forgetCatchingUp() {
	c.caughtUp = false
	for _, id := range c.members {
		c.nodes[id].progress.caughtUp = false
	}
}
