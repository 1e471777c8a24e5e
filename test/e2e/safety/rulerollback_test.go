// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// rollBackAround loads the given configuration and makes two commits. The first commit applies the edit in the argument
// "unconfirmed", and is never confirmed. The second is an ordinary commit of the edit in the argument "later". The
// function waits until the unconfirmed commit has been rolled back, and returns the resulting configuration.
func rollBackAround(t *testing.T, config, unconfirmed, later string) string {
	t.Helper()
	c := startedCluster(t, fenceDevice+service+" meta target-role=Stopped\n"+config)
	c.runConfigure(unconfirmed + "\ncommit force --confirm 12s")
	c.runConfigure(later + "\ncommit force")
	c.pause(7 * time.Second)
	c.checkRolledBack()
	t.Log(c.try(1, "crm configure show l"))
	return c.run(1, "crm configure show")
}

// This test checks that a location constraint refers to a resource's new name after a rollback. An unconfirmed
// commit changes the constraint, and a later commit renames the resource.
func TestRollbackKeepsBanOfRenamedResource(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const ban = "location l svc rule -inf: #uname eq node3"
		later := "rename svc web"
		if faulty {
			later = "delete l\n" + ban + " or #uname eq node1\n" + later
		}
		got := rollBackAround(t, ban, "delete l\n"+ban+" or #uname eq node2", later)
		if !strings.Contains(got, "location l web") {
			t.Errorf("every version banned the resource from node3, but the configuration is\n%s", got)
		}
	})
}

// This test checks that a rollback keeps a ban that a later commit added. An unconfirmed commit adds a rule to a
// location constraint, and a later commit appends a rule that bans node3. The ban must remain after the first
// commit is rolled back.
func TestRollbackKeepsBanFromLaterCommit(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const one = "location l svc rule 50: #uname eq node1"
		const two, ban = "delete l\n" + one + " rule 20: #uname eq node2", " rule -inf: #uname eq node3"
		got := rollBackAround(t, one, two, map[bool]string{false: "location other svc", true: two}[faulty]+ban)
		if !strings.Contains(got, "#uname eq node3") {
			t.Errorf("the ban is missing from\n%s", got)
		}
	})
}

// This test checks that a ban is rolled back even if its resource has been renamed. An unconfirmed commit adds a
// rule that bans the resource from every node. A later commit appends another rule and renames the resource.
func TestUnconfirmedBanOfRenamedResourceIsRolledBack(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const one = "location l svc rule 50: #uname eq node1"
		const mistake = "delete l\n" + one + " rule -inf: #uname ne node9"
		later := mistake + " rule 20: #uname eq node2"
		if faulty {
			later += "\nrename svc web"
		}
		if strings.Contains(rollBackAround(t, one, mistake, later), "node9") {
			t.Error("the unconfirmed ban has outlasted the rollback")
		}
	})
}
