// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a lost node with the attribute "terminate" is fenced after the DC has
// been downgraded in maintenance mode.
//
// Node3 runs the service, and node2 has already been downgraded. During the maintenance, an
// administrator sets "terminate" for node3 and refreshes the service there. Node3 is then
// isolated, which is the only fault. The administrator downgrades node1, which is the DC, and
// ends the maintenance. The service must not start elsewhere before the fence device has
// answered. All cases except "mixed releases" are control cases.
func TestTerminateAttributeSurvivesDowngradeOfDC(t *testing.T) {
	old, current := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct {
		from, to  string // the programs before and after the downgrade
		terminate bool
	}{
		"only this release":                {current, current, true},
		"only the older release":           {old, old, true},
		"mixed releases":                   {current, old, true},
		"mixed releases without terminate": {current, old, false},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startFrom(tc.from, 1)
			c.awaitFirstDC()
			c.startFrom(tc.to, 2) // Node2 has already been downgraded.
			c.startFrom(tc.from, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+preferNode3+"\nlocation device switch 100: node2")
			c.awaitService(3)
			c.awaitIdle(1)
			c.awaitFirstDC()
			// Block the fence agent. It does not really cut the power, so it must not report success.
			c.write("hold-fencing", 0o644, "")

			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			if tc.terminate {
				c.run(1, "crm_attribute -N node3 -n terminate -v true -l reboot")
			}
			c.run(1, "crm_resource --refresh -r svc -N node3")
			c.cutOffFromPeers(3)
			c.checkAtMostOneInstance(14 * time.Second)

			c.stop(1)
			c.awaitOutput(2, "crm_mon -1", "Current DC: node2")
			c.startFrom(tc.to, 1)
			c.awaitOnline(2, 1)
			c.run(2, "crm_attribute -n maintenance-mode -D")
			defer func() { t.Logf("calls of the fence device: %d\n%s", c.fencings(), c.run(2, "crm_mon -1")) }()
			c.checkAtMostOneInstance(10 * time.Second)
			c.awaitText("fencing.log", "fenced")
		})
	}
}
