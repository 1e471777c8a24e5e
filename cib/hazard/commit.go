// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import "github.com/quorate/quorate/cib/trial"

// UnconfirmedCommit is the name of the rule that keeps the rollback of an unconfirmed commit possible.
const UnconfirmedCommit = "unconfirmed-commit"

func commitRules() []rule { return []rule{{name: UnconfirmedCommit, change: blockedRollback}} }

// blockedRollback refuses a change after which the commit that awaits confirmation could no longer be rolled back. An
// agent cannot wait for that decision, so its writes are exempt.
func blockedRollback(c *change) []Hazard {
	if c.ByAgent {
		return nil
	}
	objects := trial.Obstacles(c.Before, c.After)
	if objects == "" {
		return nil
	}
	return []Hazard{{
		Problem: "a commit is waiting for confirmation, and could not be rolled back after this change to " + objects,
		Remedy:  "first run 'crm configure confirm' to keep that commit, or 'crm configure undo' to roll it back",
	}}
}
