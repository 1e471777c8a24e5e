// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// loadGroupAfterDisk starts a group of "db" and "web" on node3, and orders it after "disk".
func (c *cluster) loadGroupAfterDisk(properties string, isWebManaged bool) {
	c.installNamedAgent()
	c.loadConfig(1, properties+"primitive disk ocf:test:named\nprimitive db ocf:test:named\nprimitive web ocf:test:named\n"+
		"group all db web\norder below Mandatory: disk all\nlocation home all 100: node3\nlocation disk-home disk 100: node3")
	c.awaitCreation("web-node3")
	c.awaitIdle(1)
	if !isWebManaged {
		c.run(1, "crm_resource -r web --meta -p is-managed -v false")
		c.awaitIdle(1)
	}
}

func (c *cluster) checkDiskOutlastsDatabase() {
	c.t.Helper()
	steps := c.read("steps.log")
	if before, _, stops := strings.Cut(steps, "stopping disk-node3"); stops && !strings.Contains(before, "stopped db-node3") {
		c.t.Errorf("the disk was stopped under the database:\n%s", steps)
	}
}

// This test checks the stop order on a node that has lost quorum. The node runs a group whose last member is unmanaged,
// and a prerequisite of that group. The managed member must stop before the prerequisite. Fencing is disabled. In the
// control case, all members are managed.
func TestIsolatedNodeKeepsPrerequisiteOfPartlyUnmanagedGroup(t *testing.T) {
	withControl(t, func(t *testing.T, isUnmanaged bool) {
		c := newCluster(t, 3)
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadGroupAfterDisk(noFencing, !isUnmanaged)
		c.isolateNode3()
		lab.Until(t, limit, "the disk stops", c.fileContains("steps.log", "stopped disk-node3"))
		c.pause(2 * time.Second)
		c.checkDiskOutlastsDatabase()
	})
}

// This test puts a node in standby while it runs a group and the group's prerequisite. The last member of the group is
// unmanaged, which blocks the stop of the managed member. The prerequisite must therefore keep running too. In the
// control case, all members are managed.
func TestStandbyKeepsPrerequisiteOfPartlyUnmanagedGroup(t *testing.T) {
	withControl(t, func(t *testing.T, isUnmanaged bool) {
		c := clusterWithService(t)
		c.loadGroupAfterDisk("", !isUnmanaged)
		c.run(1, "crm_attribute --node node3 --name standby --update on")
		c.pause(10 * time.Second)
		c.checkDiskOutlastsDatabase()
	})
}
