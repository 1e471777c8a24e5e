// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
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

// This test checks that a write in the quorate partition survives a merge with an upgraded node. Node3 runs this build,
// and the other nodes run the latest release. While node3 is isolated, the majority adds a resource, and node3 accepts
// several writes without quorum. Node3 rejoins only after all nodes have been upgraded.
func TestCIBChangeIsNotLostIfOneUpgradedNodeIsCutOff(t *testing.T) {
	old := releasePrograms(t)
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 3000")
		c.startFrom(old, 1, 2)
		c.start(3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, noFencing)
		c.awaitIdle(1)
		c.isolateNode3()
		c.awaitOnline(1, 2)
		c.awaitOutput(3, "crm_mon -1", "WITHOUT quorum")
		if !faulty {
			c.stop(3)
			c.start(3)
			c.awaitOnline(3)
		}
		c.loadConfig(1, "primitive kept ocf:test:service meta target-role=Stopped")
		for i := range 5 {
			c.run(3, fmt.Sprintf("crm_attribute -N node3 -n note -v %d", i))
		}
		c.stop(3, 2, 1)
		c.heal()
		c.start(3, 1)
		c.awaitOnline(1, 3)
		c.start(2)
		c.wantResources(1, 2, 3)
		t.Log(c.try(1, "cib discarded"))
	})
}
