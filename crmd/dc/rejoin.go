// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// recoverErasedHistories makes a member join again if the history that it reported has been erased from the CIB. This
// can happen to a node that was fenced from storage but kept running: the node may rejoin before the DC's deletion of
// its history reaches the CIB.
func (j *joins) recoverErasedHistories(diffs []view.Difference) {
	for _, diff := range diffs {
		n := j.Peers.ByUUID(diff.UUID)
		if len(diff.GoneOps) == 0 || n == nil || !j.Record(n).Is(nodes.Member) || j.HasHistory(diff.UUID) {
			continue
		}
		if phase := j.round.Phase(n.Member); phase == join.Finalized || phase == join.Confirmed {
			j.Log(step.Info, "asking a member to join again because its resource history was erased", "node", n.Name)
			j.round.Remove(n.Member)
			j.transitions.invalidate("the history of " + n.Name + " was erased")
			j.offerNewcomers()
		}
	}
}
