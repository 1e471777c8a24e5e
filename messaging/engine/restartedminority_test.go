// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test checks that a reload of an unchanged file does not let an isolated node form a second quorum. The
// arbitration server of three nodes fails. With all nodes present, the administrator unregisters the device on each node
// and sets the expected votes to 3. The server is then repaired. Later, node 3 is cut off from its peers. The
// administrator reloads on that node, and then restarts it. In the control case, there is no reload.
func TestNoSplitBrainAfterIsolatedNodeReloadsAndRegistersQuorumDevice(t *testing.T) {
	withControl(t, func(t *testing.T, reloaded bool) {
		l := newLabAfterServerOutage(t, side{1, 2, 3}, true)
		splitInto(l.Lab, side{1, 2}, side{3})
		time.Sleep(15 * time.Second)
		if reloaded {
			if _, err := l.Nodes[3].Bus.Reload(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(15 * time.Second)
		l.Stop(3)
		time.Sleep(30 * time.Second)
		l.Start(3)
		requireOneQuorateSide(t, l.Lab, side{1, 2}, side{3})
	})
}

// This test checks that a restarted node cannot form a second quorum after it has met its peers in two groups. The
// device of five nodes is unregistered and the expected votes are set to 5, with all nodes present. The network then
// splits, and node 5 restarts. It meets nodes 1 and 2, and later nodes 3 and 4. Finally, nodes 1 to 4 merge without node
// 5. In the control case, node 5 does not restart.
func TestNoSplitBrainAfterNodeWithQuorumDeviceMeetsPeersSeparately(t *testing.T) {
	tier.RequireFull(t)
	withControl(t, func(t *testing.T, restarted bool) {
		l := newLabAfterServerOutage(t, side{1, 2, 3, 4, 5}, true)
		splitInto(l.Lab, side{1, 2, 5}, side{3, 4})
		time.Sleep(30 * time.Second)
		if restarted {
			l.Stop(5)
			time.Sleep(30 * time.Second)
			l.Start(5)
		}
		time.Sleep(30 * time.Second)
		splitInto(l.Lab, side{1, 2}, side{3, 4, 5})
		time.Sleep(30 * time.Second)
		splitInto(l.Lab, side{1, 2, 3, 4}, side{5})
		requireOneQuorateSide(t, l.Lab, side{1, 2, 3, 4}, side{5})
	})
}
