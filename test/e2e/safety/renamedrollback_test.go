// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that the rollback of a rename does not break an order constraint. Every committed version of
// the configuration orders resource c before resource d. An unconfirmed commit renames c, and a later commit
// renames the same resource again. The cluster must refuse to roll back the first commit, and d must still wait
// for the renamed resource.
func TestOrderingSurvivesRollbackOfARename(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := editableChain(t, "order o Mandatory: c d")
		c.commitOnTrial("rename c wbe")
		if faulty {
			c.run(1, "crm configure rename wbe web")
		}
		if faulty {
			c.awaitText("node1.log", "renamed or replaced again")
		} else {
			c.checkRolledBack()
		}
		t.Log(c.run(1, "crm configure show"))
		c.checkDWaitsForSlowC()
	})
}

// This test checks that a rollback restores a location rule even if the resource has been renamed since. An
// unconfirmed commit bans the resource from every node by mistake, and a later commit renames the resource. The
// resource must start after the rollback.
func TestRollbackRestoresRuleOfRenamedResource(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := editableChain(t, "location l c rule -inf: #uname eq node9")
		c.commitOnTrial("delete l\nlocation l c rule -inf: #uname ne node9")
		c.run(1, "crm configure rename "+map[bool]string{false: "x", true: "c"}[faulty]+" web")
		c.checkRolledBack()
		t.Log(c.run(1, "crm configure show l"))
		c.run(1, "crm_attribute -n stop-all-resources -v false")
		c.awaitText("starts.log", "c")
	})
}

// This test checks that a fence device stays in its fencing level when an unconfirmed commit expires. The
// unconfirmed commit renames the device, and a later commit renames the device again. Neither commit edits the
// levels directly.
func TestRollbackOfRenameKeepsFencingLevel(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, sharedStrips+"fencing_topology node3: a,b")
		c.run(1, "crm -w resource stop b")
		c.runConfigure("rename b rigth\ncommit force --confirm 5s")
		if faulty {
			c.run(1, "crm -F configure rename rigth right")
		}
		c.pause(9 * time.Second)
		c.run(1, "crm -F -w resource start "+map[bool]string{false: "b", true: "right"}[faulty])
		t.Log(c.run(1, "crm status"))
		c.checkFencingCutsBothSupplies()
	})
}

// This test checks that a rollback keeps a rule that a later commit has added. An unconfirmed commit changes the score
// of a constraint's first rule. The later commit appends a ban to that constraint as a second rule.
func TestRollbackKeepsRuleAddedByALaterCommit(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const changed, ban = "location l c rule 60: #uname eq node1", " rule -inf: #uname eq node3"
		c := editableChain(t, "location l c rule 50: #uname eq node1")
		c.commitOnTrial("delete l\n" + changed)
		c.loadConfig(1, map[bool]string{false: "location other c", true: changed}[faulty]+ban)
		c.checkRolledBack()
		if !strings.Contains(c.run(1, "crm configure show"), "#uname eq node3") {
			t.Error("the ban is gone")
		}
	})
}

// This test checks that a rollback does not create a second copy of a resource. An unconfirmed commit renames a
// resource that has no parameters. Later commits rename the resource again and add a parameter. The cluster must
// refuse the rollback.
func TestRollbackDoesNotDuplicateEditedResource(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+"property stop-all-resources=true")
		c.write("ocf/test/service", 0o755, strings.ReplaceAll(c.read("ocf/test/service"), "$OCF_RESKEY_mark", "active"))
		c.loadConfig(1, "primitive svc ocf:test:service")
		c.awaitIdle(1)
		c.commitOnTrial("rename svc wbe")
		c.run(1, "crm configure rename wbe web")
		if faulty {
			c.run(1, "crm_resource -r web -p loglevel -v debug")
		}
		c.awaitText("node1.log", "renamed or replaced again")
		c.run(1, "crm_attribute -n stop-all-resources -v false")
		c.checkAtMostOneInstance(3 * time.Second)
	})
}
