// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "slices"

// This file handles "catching up", in which a node reloads its configuration on its own initiative. A node typically
// catches up because it has missed a cluster-wide reload. A reload by an administrator counts as an assertion that the
// absent nodes are down. A node that is catching up must assume that they are still running.

// An origin says why the quorum settings change.
type origin uint8

const (
	byAdministrator origin = iota
	byCatchingUp
)

// CatchUp is like [Core.Reconfigure], but is for a reload that no administrator has requested
// on this node. The node has either missed the cluster's reload, or has reloaded
// automatically. CatchUp assumes that the absent nodes may still be running the old
// configuration.
func (c *Core) CatchUp(cfg Config) []Action {
	out := c.reconfigure(cfg, byCatchingUp)
	c.caughtUp = true
	if nodes := c.deviceChange.unconfirmed; len(nodes) > 0 {
		out = append(out, &Unconfirmed{slices.Clone(nodes)})
	}
	return out
}

// A reloadProgress shows whether a member has applied a configuration reload. It holds copies of the fields Full and
// CaughtUp from the member's [Memory]. The copies are stored separately because the two values can change while the
// membership stays the same.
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

// finishCatchingUp lowers the expected votes to the configured value once a member has applied a missed reload.
// Lowering the expected votes at the time of the reload is not enough. While some node still has the old configuration,
// each new ring raises the expected votes again.
//
// The method therefore waits until all nodes are present and have announced the same total
// votes. All members see that condition become true at the same point in the message order.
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

// forgetCatchingUp clears the caughtUp flags, so that [Core.finishCatchingUp] has nothing left
// to do. It is called once the members have agreed on the expected votes.
func (c *Core) forgetCatchingUp() {
	c.caughtUp = false
	for _, id := range c.members {
		c.nodes[id].progress.caughtUp = false
	}
}
