// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a node of the older release notices the second failure of a monitor on
// a remote node. The first failure happens while the service is unmanaged. An administrator
// restarts the service by hand, so the same recurring monitor keeps running. The connection to
// the remote node then moves to a node of the older release, and the service fails again. The
// service must be recovered. In the control cases, all nodes run the same release.
func TestOlderReleaseDetectsRepeatedRemoteMonitorFailure(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct{ first, last, upgraded string }{
		"control older":   {old, old, ""},
		"control present": {present, present, ""},
		"mixed":           {present, old, ""},
		"then upgraded":   {present, old, present},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3)
			key := string(lab.NewKey())
			for n := 1; n <= 4; n++ {
				c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
			}
			c.startFrom(tc.first, 1)
			c.awaitFirstDC()
			c.startFrom(tc.first, 2)
			c.startFrom(tc.last, 3)
			c.spawn(4, filepath.Join(tc.last, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+`primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=30s timeout=10s
location first node4 100: node2
location second node4 50: node3`)
			c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
			c.loadConfig(1, service+" op monitor interval=1s\nlocation home svc inf: node4")
			c.awaitService(4)
			c.awaitIdle(1)

			c.run(1, "crm resource unmanage svc")
			c.check(os.Remove(c.path("active-node4")))
			c.awaitOutput(1, "crm_mon -1 -f", "fail-count=1")
			c.pause(2 * time.Second)
			c.write("active-node4", 0o644, "")
			c.pause(3 * time.Second)
			c.run(1, "crm resource manage svc")
			c.awaitIdle(1)

			c.stopConnectionHost()
			c.pause(2 * time.Second)
			c.check(os.Remove(c.path("active-node4")))
			if tc.upgraded != "" {
				c.awaitOutput(1, "crm_mon -1 -f", "fail-count=2")
				c.startFrom(tc.upgraded, 2)
				c.awaitOnline(1, 2, 3)
				c.awaitIdle(1)
				c.stop(3)
				c.startFrom(tc.upgraded, 3)
				c.awaitOnline(1, 2, 3)
			}
			defer func() {
				if t.Failed() {
					t.Log(c.run(1, "crm_mon -1 -f"), c.run(1, "cibadmin -Q --xpath //node_state[@id='node4']"))
				}
			}()
			lab.Until(t, 40*time.Second, "the service is recovered", c.runsOn(4))
		})
	}
}
