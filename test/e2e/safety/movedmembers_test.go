// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// undoCommand returns the command that reverts the given version of the configuration. If
// faulty is true, that command is "cib undo". The control cases use "crm configure undo"
// instead, which works from the same history.
func undoCommand(faulty bool, version string) string {
	if faulty {
		return "cib undo " + version
	}
	return "crm configure undo " + version
}

// clusterWithGroupedService starts a cluster and adds the running service to a group. It returns the version that
// this change produced.
func clusterWithGroupedService(t *testing.T) (*cluster, string) {
	t.Helper()
	c := startedCluster(t, fenceDevice+service+" op monitor interval=1s\nprimitive a ocf:test:service params mark=a\ngroup g a")
	c.run(1, "crm -F configure modgroup g add svc")
	version := c.latestVersion()
	c.awaitIdle(1)
	c.run(1, "crm resource stop svc")
	c.awaitIdle(1)
	return c, version
}

// This test checks that "cib undo" does not configure a service twice. An administrator adds a resource to a group.
// Later, the resource is replaced by one with a new ID. The administrator then reverts the first change, in order
// to take the resource out of the group. The undo may be refused, but the service must not run on two nodes.
func TestUndoingAGroupEditDoesNotDuplicateResource(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c, version := clusterWithGroupedService(t)
		c.run(1, "crm configure delete svc")
		c.loadConfig(1, "primitive web ocf:test:service params mark=active op monitor interval=1s\ngroup g a web")
		c.awaitService(1, 2, 3)
		c.awaitIdle(1)
		t.Log(c.try(1, undoCommand(faulty, version)))
		t.Log(c.run(1, "crm configure show type:primitive type:group"))
		c.checkAtMostOneInstance(8 * time.Second)
	})
}

// This test checks that "cib undo" keeps a later deletion. An administrator adds a resource to a group. Later, the
// resource is stopped and deleted. Reverting the first change must neither restore the resource nor start it.
func TestUndoingAGroupEditKeepsLaterDeletion(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c, version := clusterWithGroupedService(t)
		c.run(1, "crm configure delete svc")
		c.awaitIdle(1)
		t.Log(c.try(1, undoCommand(faulty, version)))
		c.awaitIdle(1)
		if out, err := c.try(1, "crm configure show svc"); err == nil {
			t.Errorf("the deleted resource is back and runs on %v:\n%s", c.activeNodes(), out)
		}
	})
}

// checkGroupStartsDAfterC starts the resources of a chainCluster, and checks that d does not start before c.
func (c *cluster) checkGroupStartsDAfterC() {
	c.t.Helper()
	group := strings.Fields(c.run(1, "crm configure show g"))
	c.run(1, "crm_attribute -n stop-all-resources -v false")
	c.awaitText("starts.log", "c")
	c.awaitText("starts.log", "d")
	if log := c.read("starts.log"); strings.Index(log, "d") < strings.Index(log, "c") {
		c.t.Errorf("the start order is %v, and the group is %v", strings.Fields(log), group)
	}
}

// This test checks that a member is appended at the right position even if ACLs hide the
// group's own parameters from the user. The user may change everything else. The new member d
// must start after c. In the control case, the group has no parameters of its own.
func TestNewGroupMemberComesLastEvenIfACLHidesGroupParameters(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		group := "group g b c"
		if faulty {
			group += " params site=north"
		}
		c := chainCluster(t, group+"\nproperty enable-acl=true\n"+
			"role operator write xpath:/cib deny xpath://group/instance_attributes\nacl_target nobody operator")
		cmd := c.command(t.Context(), 1, "quorate", "crm", "configure", "modgroup", "g", "add", "d", "after", "c")
		cmd.Env = append(cmd.Env, "CIB_user=nobody")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("modgroup: %v\n%s", err, out)
		}
		c.checkGroupStartsDAfterC()
	})
}

// patchsetOf runs a command on a copy of the CIB, and saves the resulting change as a
// patchset. It uses "crm_diff --no-version", as the crm_diff manual describes, so the patchset
// is not tied to a CIB version. The function returns the command that applies the patchset.
func (c *cluster) patchsetOf(line string) string {
	c.t.Helper()
	dump := c.run(1, "cibadmin --query")
	c.write("old.xml", 0o600, dump)
	c.write("new.xml", 0o600, dump)
	edit := c.command(c.t.Context(), 1, append([]string{"quorate"}, strings.Fields(line)...)...)
	edit.Env = append(edit.Env, "CIB_file="+c.path("new.xml"))
	c.check(edit.Run())
	diff := c.command(c.t.Context(), 1, "quorate", "crm_diff", "--no-version", "-o", c.path("old.xml"), "-n", c.path("new.xml"))
	patchset, _ := diff.Output() // The exit status is 1 if the files differ.
	c.write("patchset.xml", 0o600, string(patchset))
	return "cibadmin --patch --xml-file " + c.path("patchset.xml")
}

// This test checks that a patchset from "crm_diff --no-version" appends a member at the right
// position in a group. Before the patchset is applied, another administrator gives the group a
// meta-attribute. The new member d must still start after c. In the control case, the
// meta-attribute is set before the patchset is made.
func TestPatchsetAppendsGroupMemberDespiteNewMetaAttribute(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const sticky = "group g b c meta resource-stickiness=100"
		c := chainCluster(t, "group g b c")
		if !faulty {
			c.loadConfig(2, sticky)
		}
		apply := c.patchsetOf("crm -F configure modgroup g add d")
		c.loadConfig(2, sticky)
		c.run(1, apply)
		c.checkGroupStartsDAfterC()
	})
}

// This test uses a patchset to move a resource into a group. The patchset must not undo a concurrent change to that
// resource. The patchset comes from "crm_diff --no-version". Before it is applied, another administrator stops the
// resource. The cluster must refuse the patchset, and the resource must stay stopped. In the control case, the resource
// is stopped before the patchset is made.
func TestPatchsetThatGroupsAResourceDoesNotUndoItsStop(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+service+"\nprimitive a ocf:test:service params mark=a\ngroup g a")
		if !faulty {
			c.run(2, "crm resource stop svc")
		}
		apply := c.patchsetOf("crm -F configure modgroup g add svc")
		c.run(2, "crm resource stop svc")
		c.awaitIdle(1)
		if out, err := c.try(1, apply); (err != nil) != faulty {
			t.Errorf("the patchset must be refused exactly if the resource has changed: %v\n%s", err, out)
		}
		c.awaitIdle(1)
		if out := c.run(1, "crm configure show svc"); !strings.Contains(out, "target-role=Stopped") {
			t.Errorf("the acknowledged stop is lost, and the service runs on %v:\n%s", c.activeNodes(), out)
		}
	})
}
