// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"strings"
	"testing"
	"time"
)

// runConfigure runs commands in one session of crm configure.
func (c *cluster) runConfigure(commands string) {
	c.t.Helper()
	c.write("script.crm", 0o644, "configure\n"+commands+"\n")
	c.t.Log(c.run(1, "crm -f "+c.path("script.crm")))
}

// This test checks that fencing levels that were deleted in a "crm configure" session are really gone after the
// commit. The session replaces the separate levels of the three nodes with one common level that cuts both power
// supplies. In one case, an unrelated CIB write happens while the session is open. In another case, an unrelated
// commit is waiting for its confirmation. Neither of these changes touches the fencing levels.
func TestFencingLevelsAreReplacedDespiteConcurrentWrites(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "unrelated write", "unconfirmed commit"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, sharedStrips+"fencing_topology node3: a node2: a node1: a")
			if title == "unconfirmed commit" {
				c.runConfigure("property batch-limit=7\ncommit --confirm 5m")
			}
			var out strings.Builder
			session := c.command(t.Context(), 1, "quorate", "crm", "configure")
			session.Stdout, session.Stderr = &out, &out
			in, err := session.StdinPipe()
			c.check(err)
			c.check(session.Start())
			_, err = io.WriteString(in, "delete fencing_topology\nfencing_topology pattern:node.* a,b\nsave "+c.path("edited")+"\n")
			c.check(err)
			c.awaitCreation("edited")
			if title == "unrelated write" {
				c.run(2, "crm_attribute -n batch-limit -v 7")
			}
			_, err = io.WriteString(in, "commit\n")
			c.check(err)
			c.check(in.Close())
			c.check(session.Wait())
			t.Log(out.String())
			c.checkFencingCutsBothSupplies()
		})
	}
}

// This test checks that an undo keeps resource d after resource c. An administrator swaps the two members of a
// group, inserts d after c, and then undoes the swap. The cluster is also allowed to refuse the undo.
func TestUndoingAGroupReorderKeepsANewMemberAfterItsPredecessor(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := editableChain(t, "group o a c")
		c.loadConfig(1, "group o c a")
		version := c.latestVersion()
		c.run(1, "crm configure modgroup o add d after c")
		t.Log(c.try(1, map[bool]string{false: "crm configure", true: "cib"}[faulty]+" undo "+version))
		c.checkDWaitsForSlowC()
	})
}

// This test checks that an undo does not apply a ban to the wrong node. An administrator turns a rule that bans
// node1 into a preference, adds a rule that prefers node3, and then undoes the first change. No version of the
// constraint bans node3, so the service must keep running there.
func TestUndoDoesNotBanWrongNode(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const one, three = " rule 50: #uname eq node1", " rule 50: #uname eq node3"
		c := clusterWithService(t)
		c.loadConfig(1, "location l svc rule -inf: #uname eq node1")
		c.loadConfig(1, "location l svc"+one)
		version := c.latestVersion()
		c.runConfigure("delete l\nlocation l svc" + map[bool]string{false: one + three, true: three + one}[faulty] + "\ncommit")
		t.Log(c.try(1, "cib undo "+version))
		c.pause(2 * time.Second)
		t.Log(c.run(1, "crm configure show l"))
		c.check(c.runsOn(3)())
	})
}

// This test checks that a group's members end up in the order that a "crm configure" session has committed, despite a
// concurrent change. The group initially has the members c and d, in that order. The session loads a new definition of
// the group, which also has c before d. Before the session commits, another administrator swaps c and d. The cluster
// must either refuse the commit or start c before d.
func TestConcurrentReorderingDoesNotOverrideCommittedGroupOrder(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := editableChain(t, "group o c d")
		c.commitAfter("group o c d x", func() {
			c.loadConfig(2, map[bool]string{false: "group o a c d", true: "group o d c"}[faulty])
		})
		if strings.Contains(c.run(1, "crm configure show o"), " x") { // The commit was accepted.
			c.checkDWaitsForSlowC()
		}
	})
}

// This test checks that a confirmed commit is not rolled back when an administrator restores a dump of the
// configuration. The dump is taken while the commit is still unconfirmed, and is restored after the deadline for the
// confirmation has passed.
func TestRestoringABackupDoesNotRollBackAConfirmedCommit(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice)
		c.commitOnTrial("property batch-limit=7")
		c.write("dump.xml", 0o600, strings.Replace(c.run(1, "cibadmin -Q"), `admin_epoch="0"`, `admin_epoch="1"`, 1))
		c.run(1, "crm configure confirm")
		c.pause(6 * time.Second)
		c.run(1, "cibadmin -R -x "+c.path("dump.xml")+map[bool]string{false: " -o configuration"}[faulty])
		c.checkRolledBack()
		c.run(1, "crm_attribute -n batch-limit -G")
	})
}

// This test checks that an unconfirmed commit is still rolled back if a node that missed the commit returns after
// the deadline. The return of that node must not act as a confirmation.
func TestUnconfirmedCommitIsRolledBackAfterSplit(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.isolateNode3()
	c.awaitOnline(1, 2)
	c.commitOnTrial("property batch-limit=7")
	c.stop(2)
	c.pause(7 * time.Second)
	c.heal()
	c.awaitOnline(1, 3)
	c.checkRolledBack()
	if out, err := c.try(1, "crm_attribute -n batch-limit -G"); err == nil {
		t.Errorf("the commit was kept: %s", out)
	}
}
