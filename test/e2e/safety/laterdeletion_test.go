// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that "cib undo" does not bring back a deleted resource. An administrator
// renames a resource, deletes it, and then undoes the rename. Node3 has probed the resource
// and is shut down cleanly before the deletion, so the status section still mentions the
// resource. In the control case, node3 stays online.
func TestUndoDoesNotRestoreDeletedResourceWhileANodeIsOffline(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+"property stop-all-resources=true\n"+service)
		c.run(1, "crm -F configure rename svc web")
		version := c.latestVersion()
		c.awaitIdle(1)
		if faulty {
			c.stop(3)
			c.awaitIdle(1)
		}
		c.run(1, "crm configure delete web")
		c.run(1, "crm_attribute -n stop-all-resources -v false")
		c.awaitIdle(1)
		c.pause(2 * time.Second)
		t.Log(c.try(1, "cib undo "+version))
		c.awaitIdle(1)
		if out, err := c.try(1, "crm configure show svc"); err == nil {
			t.Errorf("the deleted resource is back and runs on %v:\n%s", c.activeNodes(), out)
		}
	})
}

// This test checks that a user cannot accidentally reorder a group member that is hidden by ACLs. The group has the
// members a, d and c, and d is hidden. The user moves only a, to the end of the group. That edit must not place c
// before d. The command must be refused, and c must still start after d.
func TestRestrictedUserCannotReorderHiddenGroupMember(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := chainCluster(t, "group g a d c")
		c.hideMemberD(faulty)
		c.write("change.crm", 0o644, "configure\nmodgroup g remove a\nmodgroup g add a after c\ncommit\n")
		c.runAsNobody("crm -F -f "+c.path("change.crm"), faulty)
		c.checkCStartsAfterD()
	})
}

func (c *cluster) checkCStartsAfterD() {
	c.t.Helper()
	group := strings.Fields(c.run(1, "crm configure show g"))
	c.run(1, "crm_attribute -n stop-all-resources -v false")
	c.awaitText("starts.log", "c")
	c.awaitText("starts.log", "d")
	if log := c.read("starts.log"); strings.Index(log, "c") < strings.Index(log, "d") {
		c.t.Errorf("the start order is %v, and the group is %v", strings.Fields(log), group)
	}
}

// This test checks that a user can still edit a group that has a member hidden by ACLs, as
// long as the edits do not reorder the group.
func TestGroupWithMemberHiddenByACLCanBeEdited(t *testing.T) {
	c := chainCluster(t, "group g c")
	c.run(1, "crm resource meta g set resource-stickiness 100")
	c.run(1, "crm -F configure modgroup g add d")
	c.run(1, "crm -F configure modgroup g add a")
	c.hideMemberD(true)
	c.write("change.crm", 0o644, "group g c a meta resource-stickiness=200 priority=1\nprimitive a ocf:test:service params mark=a meta priority=2")
	for _, line := range []string{
		"crm resource stop c", "crm resource start c", "crm resource stop g", "crm resource start g",
		"crm -F configure load update " + c.path("change.crm"), "crm resource meta g delete priority",
		"crm -F configure modgroup g add b", "crm -F configure modgroup g remove b", "crm -F configure clone cl x",
	} {
		c.runAsNobody(line, false)
	}
	c.checkGroupStartsDAfterC()
}
