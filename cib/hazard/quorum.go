// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

// Quorum is the name of the rule that refuses a change that a later merge could discard.
const Quorum = "quorum"

// UnfencedPeer is the value of [Write.Isolated] on a node of a two_node cluster whose peer may be accepting changes too.
const UnfencedPeer = "the other node is lost and has not been fenced"

func quorumRules() []rule { return []rule{{name: Quorum, change: discardable}} }

// discardable refuses an administrator's change on an isolated node. An agent cannot go to another node or force its
// write, and must not fail for that reason. A cluster that ignores the loss of quorum has switched this protection off.
func discardable(c *change) []Hazard {
	if c.Isolated == "" || c.Forced || c.ByAgent || c.after.options.Text("no-quorum-policy") == "ignore" {
		return nil
	}
	if c.Isolated == UnfencedPeer {
		return []Hazard{{
			Problem: c.Isolated + ", so the change could be lost when that node returns",
			Remedy:  "wait for the fencing, switch that node off and run 'stonith_admin --confirm NODE', or use --force",
		}}
	}
	return []Hazard{{
		Problem: c.Isolated + ", so the change could be lost when the other nodes return",
		Remedy:  "make the change on a node that has kept quorum, start the other nodes, or use --force",
	}}
}
