// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"testing"
)

// This test checks that node 3 shares the quorum of node 1 after it has restarted with last_man_standing but without
// auto_tie_breaker. Node 2 is down. In the control case, node 3 keeps both options.
func TestNodeThatDropsOnlyTheTieBreakerSharesQuorum(t *testing.T) {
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
