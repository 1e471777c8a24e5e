// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// While a commit waits for confirmation, no client may change its objects. Other changes survive the rollback.
func TestNoClientChangesObjectsOfUnconfirmedCommit(t *testing.T) {
	c := editableChain(t, "location l c 50: node1\norder o Mandatory: a b")
	c.runConfigure("delete l\nlocation l c 60: node1\nset d.mark tried\nrename x y\ncommit --confirm 5m")
	for _, line := range []string{
		"crm -F configure rename c e", "crm -F configure delete y", "crm resource stop d", "crm_resource -r d -p mark -v later",
		"crm_resource -r y --ban -N node1", "cibadmin --delete --xpath //rsc_location",
	} {
		if out, err := c.try(2, line); err == nil || !strings.Contains(out, "waiting for confirmation") {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
	c.run(2, "crm configure delete o")
	c.run(3, "crm configure undo")
	got := c.run(1, "crm configure show")
	if !strings.Contains(got, "l c 50:") || !strings.Contains(got, "primitive x") || strings.Contains(got, "tried") || strings.Contains(got, "order o") {
		t.Errorf("after the rollback, the configuration is\n%s", got)
	}
}

// An agent writes a promotion score and an attribute of its own after each step of an administrator.
func TestUndoRestoreAndLoadKeepStateOfAgents(t *testing.T) {
	c := startedCluster(t, fenceDevice+service)
	asAgent := func(value string) {
		for _, name := range []string{"master-svc", "last-lsn"} {
			cmd := c.command(t.Context(), 1, "quorate", "crm_attribute", "-N", "node1", "-l", "forever", "-n", name, "-v", value)
			cmd.Env = append(cmd.Environ(), "OCF_RESOURCE_INSTANCE=svc")
			c.check(cmd.Run())
		}
	}
	asAgent("1001")
	c.run(1, "backup "+c.path("saved.tar.gz"))
	c.run(1, "crm configure save "+c.path("saved.crm"))
	for _, line := range []string{
		"crm configure undo", "restore --only cib --yes " + c.path("saved.tar.gz"),
		"crm configure load replace " + c.path("saved.crm"), "crm configure load push " + c.path("saved.crm"),
	} {
		c.run(1, "crm configure location oops svc -inf: node2")
		asAgent("-1000")
		t.Log(c.run(1, line))
		if got := c.run(1, "crm configure show"); strings.Contains(got, "oops") || strings.Count(got, "=-1000") != 2 {
			t.Errorf("after %s, the configuration is\n%s", line, got)
		}
		asAgent("1001")
	}
}
