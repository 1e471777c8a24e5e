// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"strings"
	"testing"
	"time"
)

// This test checks that the second of two concurrent commits to one group is refused if either commit has replaced
// a member of the group.
func TestConcurrentGroupEditsKeepOrder(t *testing.T) {
	t.Parallel()
	for title, s := range map[string]struct{ before, edit, other string }{
		"control":   {"a c b", "modgroup o add d", "x a c b"},
		"swapped":   {"a c b", "modgroup o remove b\nmodgroup o add d", "b a c"},
		"shortened": {"a b d", "modgroup o remove b\nrename d e", "a b c d"},
		"reordered": {"a d c", "modgroup o remove d\nmodgroup o add d", ""},
	} {
		t.Run(title, func(t *testing.T) {
			c := editableChain(t, "group o "+s.before)
			var out strings.Builder
			session := c.command(t.Context(), 1, "quorate", "crm", "configure")
			session.Stdout, session.Stderr = &out, &out
			in, err := session.StdinPipe()
			c.check(err)
			c.check(session.Start())
			_, err = io.WriteString(in, s.edit+"\nsave "+c.path("edited")+"\n")
			c.check(err)
			c.awaitCreation("edited")
			if s.other == "" {
				c.run(2, "crm configure rename d e")
			} else {
				c.loadConfig(2, "group o "+s.other)
			}
			_, err = io.WriteString(in, "commit\n")
			c.check(err)
			c.check(in.Close())
			if err := session.Wait(); (err == nil) != (title == "control") {
				t.Errorf("got the error %v and the output %s", err, out.String())
			}
			if title == "control" {
				c.checkDWaitsForSlowC()
			}
		})
	}
}

// This test checks that a rollback logs a resource reference that it cannot restore. An unconfirmed commit deletes
// an order constraint, and a later commit renames one of the constraint's resources.
func TestRollbackWarnsAboutUnrestorableReference(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := editableChain(t, "order o Mandatory: a c d")
		c.commitOnTrial("delete o")
		c.run(2, "crm configure rename "+map[bool]string{false: "x", true: "d"}[faulty]+" e")
		c.checkRolledBack()
		if !faulty {
			c.checkDWaitsForSlowC()
		} else if !strings.Contains(c.read("node1.log")+c.read("node2.log")+c.read("node3.log"), "later_changes_lost=o.d") {
			t.Error("the dropped reference was not logged")
		}
	})
}

// This test checks the status while a rollback is waiting for quorum. The status must say that the rollback is
// postponed, not that it is impossible. The test then restores quorum to show that the rollback succeeds.
func TestStatusShowsRollbackAsPostponedWithoutQuorum(t *testing.T) {
	c := startedCluster(t, fenceDevice)
	c.stop(3)
	c.commitOnTrial("property batch-limit=7")
	c.stop(2)
	c.pause(7 * time.Second)
	if out := c.run(1, "crm status"); !strings.Contains(out, "once it has quorum") {
		t.Errorf("the status does not say that the rollback waits for quorum:\n%s", out)
	}
	c.start(2)
	c.awaitOnline(1, 2)
	c.checkRolledBack()
}
