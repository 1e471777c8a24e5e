// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"testing"
)

// This test checks that a node gets quorum by joining the quorate tie breaker node, even if
// the joining node does not use auto_tie_breaker. Nodes 2 and 3 go down, and node 1 stays
// quorate alone. Node 3 then restarts with last_man_standing but without auto_tie_breaker, and
// joins node 1. Both nodes must be quorate. In the control case, node 3 keeps both options.
func TestNodeGetsQuorumAfterRestartWithoutAutoTieBreaker(t *testing.T) {
	for _, removes := range []bool{false, true} {
		t.Run(fmt.Sprint("removes the option: ", removes), func(t *testing.T) {
			b, rest := newTestCluster(), nodeIDs{1, 3}
			b.startWithRecords(t, 3, true, 1, 2, 3)
			b.installView(nodeIDs{1, 2, 3})
			b.installView(rest)
			b.finishRounds(rest, b.each(rest, (*Core).WindowExpired))
			b.installView(nodeIDs{1})
			cfg := configWithNodes(3, 3)
			cfg.DeviceID, cfg.LastManStanding, cfg.WaitForAll, cfg.AutoTieBreaker = 1, true, true, !removes
			cfg.AgreedDevice = b.cores[3].deviceChange.agreed
			b.start(t, cfg, 3)
			b.installView(rest)
			if one, three := b.cores[1].Result().Quorate, b.cores[3].Result().Quorate; !one || !three {
				t.Errorf("node 1 has quorum: %t; node 3 has quorum: %t", one, three)
			}
		})
	}
}
