// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a rollback restores a mandatory order for a resource that has left its
// group. A group has the members a and d, and an unconfirmed commit makes the group's order
// constraint optional. A second commit deletes the group and puts a, but not d, into a new
// group. After the rollback, the order must be mandatory for d again. In the control case, the
// second commit only deletes the group.
func TestRollbackRestoresOrderingForResourceThatLeftItsGroup(t *testing.T) {
	withControl(t, func(t *testing.T, regroups bool) {
		checkRollbackAfterEdit(t, map[bool]string{false: "delete g", true: "delete g\ngroup h a b"}[regroups])
	})
}

// This test checks that a concurrent change of a group's order constraint also applies to a
// resource that leaves the group. A "crm configure" session deletes a group with the members a
// and d, and puts a, but not d, into a new group. Before the session commits, another
// administrator makes the old group's order constraint mandatory. If the commit succeeds, the
// order must be mandatory for d. In the control case, the order becomes mandatory before the
// session begins.
func TestResourceThatLeavesAGroupInheritsItsLatestOrderConstraint(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := editableChain(t, "group g a d\norder o Optional: c g symmetrical=false")
		c.run(1, "crm resource stop c")
		other := func() { c.loadConfig(2, "order o Mandatory: c g symmetrical=false") }
		if c.commitAround("delete g\ngroup h a b", concurrent, other) {
			c.checkDStaysStoppedWithoutC()
		}
	})
}

// This test checks that a rollback restores a mandatory order for a resource that has been
// replaced in its group. A group has the members a and d, and an unconfirmed commit makes the
// group's order constraint optional. A second commit deletes the group and creates it again
// with b in place of d. After the rollback, the order must be mandatory for d again. In the
// control case, the second commit only deletes the group.
func TestRollbackRestoresOrderingForResourceReplacedInItsGroup(t *testing.T) {
	withControl(t, func(t *testing.T, regroups bool) {
		checkRollbackAfterEdit(t, map[bool]string{false: "delete g", true: "delete g\ngroup g a b"}[regroups])
	})
}
