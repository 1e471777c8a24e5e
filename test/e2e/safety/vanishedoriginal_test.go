// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// checkRollbackAfterEdit checks that a rollback restores a mandatory order despite the given
// edit. A group with the members a and d is ordered after resource c. An unconfirmed commit
// makes that order optional. Before the commit is rolled back, the function tries to commit
// the edit. After the rollback, d must wait for c again.
func checkRollbackAfterEdit(t *testing.T, edit string) {
	c := editableChain(t, "group g a d\norder o Mandatory: c g symmetrical=false")
	c.run(1, "crm resource stop c")
	c.write("trial.crm", 0o644, "configure\nfilter \"sed s/Mandatory/Optional/\" o\ncommit --confirm 8s\n")
	c.run(1, "crm -f "+c.path("trial.crm"))
	c.write("later.crm", 0o644, "configure\n"+edit+"\ncommit\n")
	t.Log(c.try(2, "crm -f "+c.path("later.crm")))
	c.pause(12 * time.Second)
	c.checkDStaysStoppedWithoutC()
}

// This test checks that a rollback restores a group's mandatory order for the remaining
// member, even if a later commit has deleted both the group and its first member. In the
// control case, the later commit deletes only the member.
func TestRollbackRestoresOrderingAfterGroupDeletion(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		checkRollbackAfterEdit(t, map[bool]string{false: "delete a", true: "delete g\ndelete a"}[faulty])
	})
}

// This test checks that a rollback makes an order constraint mandatory again, even if a later
// commit has renamed the constraint. In the control case, the later commit renames the
// constraint's group instead.
func TestRollbackRestoresOrderConstraintThatWasRenamed(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		checkRollbackAfterEdit(t, map[bool]string{false: "rename g web", true: "rename o c-first"}[faulty])
	})
}

// This test checks two concurrent edits of an order constraint. Each edit replaces one of the constraint's two
// resources. The edits must not be merged into an order that nobody asked for. A "crm configure" session changes the
// constraint "x then d" to "c then d". Before the session commits, another administrator changes the constraint to "x
// then a". The commit must either be refused or make d wait for c.
func TestConcurrentEditsCreateNoUnintendedOrdering(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := editableChain(t, "order o Mandatory: x d")
		c.run(1, "crm resource stop c")
		c.write("editor", 0o755, "#!/bin/sh\nsed 's/:.*/: c d/'\n")
		other := func() { c.loadConfig(2, "order o Mandatory: x a") }
		if c.commitAround("filter "+c.path("editor")+" o", concurrent, other) {
			c.checkDStaysStoppedWithoutC()
		}
	})
}
