// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a configuration change survives an upgrade of the stopped cluster. Node3 is down when the
// change is made. Node1 and node2 then stop, all nodes are upgraded, and node3 starts first. No administrator
// writes to the outdated CIB of node3, so that CIB must not win the merge.
func TestWriteSurvivesUpgradeIfOutdatedNodeStartsFirst(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct {
		before, policy string
	}{
		"upgrade with the default policy": {old, "stop"},
		"upgrade":                         {old, "ignore"},
		"only this build":                 {present, "ignore"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			key := string(lab.NewKey())
			for n := 1; n <= 4; n++ {
				c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
			}
			c.startFrom(tc.before, 1, 2, 3)
			c.spawn(4, filepath.Join(tc.before, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+"primitive node4 ocf:pacemaker:remote params server=127.0.0.14\n"+
				"property no-quorum-policy="+tc.policy)
			c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
			c.awaitIdle(1)
			c.stop(3)
			c.loadConfig(1, service)
			c.awaitIdle(1)
			c.stop(2, 1)

			c.start(3)
			c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
			c.pause(25 * time.Second) // Let node3 run alone for longer than dc-deadtime.
			c.start(1)
			c.awaitOnline(1, 3)
			c.start(2)
			c.awaitOnline(1, 2, 3)
			if !strings.Contains(c.run(1, "cibadmin -Q -o resources"), `id="svc"`) {
				t.Errorf("the acknowledged write is lost:\n%s%s", c.run(3, "cib log"), c.run(1, "crm_mon -1"))
			}
		})
	}
}
