// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a rollback restores a mandatory order for d if one commit has dissolved the group "a d" and
// put a into a new group. The control only dissolves the group.
func TestRollbackReachesMemberLeftOutOfNewGroup(t *testing.T) {
	withControl(t, func(t *testing.T, regroups bool) {
		checkRollbackAfterEdit(t, map[bool]string{false: "delete g", true: "delete g\ngroup h a b"}[regroups])
	})
}

// This test checks that an order that was made mandatory applies to d if another session dissolves the group "a d"
// and puts a into a new group. In the control, the order becomes mandatory before that session begins.
func TestEditedOrderReachesMemberLeftOutOfNewGroup(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := editableChain(t, "group g a d\norder o Optional: c g symmetrical=false")
		c.run(1, "crm resource stop c")
		other := func() { c.loadConfig(2, "order o Mandatory: c g symmetrical=false") }
		if c.commitAround("delete g\ngroup h a b", concurrent, other) {
			c.checkDStaysStoppedWithoutC()
		}
	})
}

// This test checks that a rollback restores a mandatory order for d if one commit has dissolved the group "a d" and
// created it again with b in place of d. The control only dissolves the group.
func TestRollbackReachesMemberLeftOutOfRecreatedGroup(t *testing.T) {
	withControl(t, func(t *testing.T, regroups bool) {
		checkRollbackAfterEdit(t, map[bool]string{false: "delete g", true: "delete g\ngroup g a b"}[regroups])
	})
}
