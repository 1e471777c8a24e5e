// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that a new DC is elected promptly after a crash of the DC, even if no other member voted in the last
// election. In that election, the votes of the two other members are lost, and a timeout decides the election with only
// the DC's vote. The DC then crashes, and the two other members must vote again.
func TestElectionIsFastAfterTheOnlyVoterCrashes(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1, fencedConfig())
	old := c.dc()
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool { return m.Vote != nil && from != old }
	c.send(old, &wire.Message{NewRound: &wire.NewRound{Round: "forced"}})
	c.runFor(10 * time.Second)
	c.dropMessage = nil
	c.crash(old.i)
	c.waitFor("a new DC", 1500*time.Millisecond, func() bool { return c.dc() != nil })
}

func TestElectionCompletesDespiteLossOfInitialVotes(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2, fencedConfig())
	c.dropMessage = func(_, _ *simNode, m *wire.Message) bool { return m.Vote != nil }
	c.send(c.dc(), &wire.Message{NewRound: &wire.NewRound{Round: "lost"}})
	c.runFor(time.Second)
	c.dropMessage = nil
	c.waitFor("a decision", 3*time.Second, c.nodes[0].core.view.Election.Decided)
}
