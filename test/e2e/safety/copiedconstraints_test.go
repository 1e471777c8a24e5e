// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// checkDStaysStoppedWithoutC turns off stop-all-resources, and checks that resource d does not
// start. Resource d must stay stopped because its prerequisite, c, is disabled.
func (c *cluster) checkDStaysStoppedWithoutC() {
	c.t.Helper()
	c.t.Log(c.run(1, "crm configure show type:order"))
	c.run(1, "crm_attribute -n stop-all-resources -v false")
	c.awaitText("starts.log", "x")
	c.awaitIdle(1)
	if log := c.read("starts.log"); strings.Contains(log, "d") {
		c.t.Errorf("d has started although c is stopped: %v", strings.Fields(log))
	}
}

// This test checks that an edit of a group's order constraint is not lost if the group is
// deleted concurrently. The group has the members a and d, and is ordered after resource c. A
// "crm configure" session makes that order mandatory by using "filter", which works like
// "edit". Before the session commits, another administrator deletes the group. The commit must
// either be refused or make d wait for c. In the control case, the group is deleted before the
// session begins.
func TestOrderingEditSurvivesConcurrentGroupDeletion(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := editableChain(t, "group g a d\norder o Optional: c g symmetrical=false")
		c.run(1, "crm resource stop c")
		deleteGroup := func() { c.run(2, "crm configure delete g") }
		if c.commitAround(`filter "sed s/Optional/Mandatory/" type:order`, concurrent, deleteGroup) {
			c.checkDStaysStoppedWithoutC()
		}
	})
}

// This test checks that a rollback restores a mandatory order for all members of a group. An
// unconfirmed commit makes the group's order constraint optional. Before that commit is rolled
// back, another administrator tries to delete the group. In the control case, nobody tries to
// delete the group.
func TestRollbackRestoresOrderForMembersOfDeletedGroup(t *testing.T) {
	withControl(t, func(t *testing.T, deleted bool) {
		c := editableChain(t, "group g a d\norder o Mandatory: c g symmetrical=false")
		c.run(1, "crm resource stop c")
		c.write("trial.crm", 0o644, "configure\nfilter \"sed s/Mandatory/Optional/\" o\ncommit --confirm 6s\n")
		c.run(1, "crm -f "+c.path("trial.crm"))
		if deleted {
			t.Log(c.try(2, "crm configure delete g"))
		}
		c.awaitOutput(1, "crm configure show o", "Mandatory")
		c.checkDStaysStoppedWithoutC()
	})
}

// This test checks that a committed cluster option is not overridden by a concurrent change
// under the option's other name. A "crm configure" session sets stonith-enabled=true. Before
// the session commits, another administrator sets fencing-enabled=false. The commit must
// either be refused or enable fencing.
func TestCommittedOptionIsNotOverriddenUnderItsOtherName(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := startedCluster(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		disable := func() { c.run(2, "crm configure property fencing-enabled=false") }
		if !c.commitAround("property stonith-enabled=true", concurrent, disable) {
			return
		}
		if options := c.run(1, "cibadmin -Q -o crm_config"); strings.Contains(options, `"fencing-enabled" value="false"`) {
			t.Errorf("fencing is still disabled:\n%s", options)
		}
	})
}
