// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// hideMemberD enables ACLs and gives the user "nobody" write access to the whole CIB. If
// isHidden is true, it also denies that user all access to the resource d, which hides d from
// the user.
func (c *cluster) hideMemberD(isHidden bool) {
	c.t.Helper()
	role := "role operator write xpath:/cib"
	if isHidden {
		role += " deny ref:d"
	}
	c.loadConfig(1, "property enable-acl=true\n"+role+"\nacl_target nobody operator")
}

// runAsNobody runs a command as a user who is subject to ACLs. It fails the test unless the command is refused or
// accepted as expected.
func (c *cluster) runAsNobody(line string, wantRefusal bool) {
	c.t.Helper()
	cmd := c.command(c.t.Context(), 1, append([]string{"quorate"}, strings.Fields(line)...)...)
	cmd.Env = append(cmd.Env, "CIB_user=nobody")
	out, err := cmd.CombinedOutput()
	c.t.Logf("%s: %v\n%s", line, err, out)
	if (err != nil) != wantRefusal {
		c.t.Errorf("refused = %v, want %v", err != nil, wantRefusal)
	}
}

// This test checks that renaming a group member does not change the order of the group, even
// if ACLs hide the next member from the user. The renamed member must still start before the
// hidden member.
func TestRenameKeepsPositionOfGroupMemberHiddenByACL(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := chainCluster(t, "group g b c d")
		c.hideMemberD(faulty)
		c.runAsNobody("crm -F configure rename c storage", faulty)
		c.checkGroupStartsDAfterC()
	})
}

// This test checks that changing a group's meta-attribute does not change the order of the
// group, even if ACLs hide one member from the user. The visible member c must still start
// before the hidden member d.
func TestMetaAttributeChangeKeepsPositionOfGroupMemberHiddenByACL(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := chainCluster(t, "group g c")
		c.run(1, "crm resource meta g set resource-stickiness 100")
		c.run(1, "crm -F configure modgroup g add d")
		c.hideMemberD(faulty)
		c.write("change.crm", 0o644, "group g c meta resource-stickiness=200\n")
		if !faulty {
			c.write("change.crm", 0o644, "group g c d meta resource-stickiness=200\n")
		}
		c.runAsNobody("crm configure load update "+c.path("change.crm"), false)
		c.checkGroupStartsDAfterC()
	})
}

// This test applies an outdated patchset that reorders a group. The group has gained a member since the patchset was
// made, and the patchset must not displace that member. The patchset comes from "crm_diff --no-version", and only moves
// the members a and b to the end of the group. Before it is applied, another administrator inserts c before d. Member c
// must still start before d. In the control case, c is inserted before the patchset is made.
func TestNewMemberKeepsItsPositionWhenPatchsetReordersGroup(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := chainCluster(t, "group g a b x d")
		c.write("change.crm", 0o644, "group g x d a b\n")
		if !faulty {
			c.run(2, "crm -F configure modgroup g add c after x")
			c.write("change.crm", 0o644, "group g x c d a b\n")
		}
		apply := c.patchsetOf("crm -F configure load update " + c.path("change.crm"))
		if faulty {
			c.run(2, "crm -F configure modgroup g add c after x")
		}
		t.Log(c.try(1, apply))
		c.checkGroupStartsDAfterC()
	})
}

// This test uses a patchset to rename a resource. The patchset must not undo a concurrent change to that resource. The
// patchset comes from "crm_diff --no-version". Before it is applied, another administrator stops the resource. The
// cluster is allowed to refuse the patchset, but the service must stay stopped. In the control case, the patchset moves
// the resource into a group instead of renaming it.
func TestPatchsetThatRenamesAResourceDoesNotUndoItsStop(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+"property stop-all-resources=true\n"+service)
		c.awaitIdle(1)
		change := "crm -F configure group g svc"
		if faulty {
			change = "crm -F configure rename svc web"
		}
		apply := c.patchsetOf(change)
		c.run(2, "crm resource stop svc")
		t.Log(c.try(1, apply))
		c.run(1, "crm_attribute -n stop-all-resources -v false")
		c.awaitIdle(1)
		if out := c.run(1, "crm configure show type:primitive"); !strings.Contains(out, "target-role=Stopped") {
			t.Errorf("the acknowledged stop is lost, and the service runs on %v:\n%s", c.activeNodes(), out)
		}
	})
}

// This test checks that "cib undo" keeps a later deletion. An administrator renames a resource. Later, the resource is
// stopped and deleted. Reverting the rename must neither restore the resource nor start it. In the control case, the
// first change puts the resource in a group instead.
func TestUndoOfRenameKeepsLaterDeletion(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+"property stop-all-resources=true\n"+service+"\nprimitive a ocf:test:service params mark=a\ngroup g a")
		c.awaitIdle(1)
		change, id := "crm -F configure modgroup g add svc", "svc"
		if faulty {
			change, id = "crm -F configure rename svc web", "web"
		}
		c.run(1, change)
		version := c.latestVersion()
		c.run(1, "crm configure delete "+id)
		c.run(1, "crm_attribute -n stop-all-resources -v false")
		c.awaitIdle(1)
		t.Log(c.try(1, "cib undo "+version))
		c.awaitIdle(1)
		if out, err := c.try(1, "crm configure show svc"); err == nil {
			t.Errorf("the deleted resource is back and runs on %v:\n%s", c.activeNodes(), out)
		}
	})
}
