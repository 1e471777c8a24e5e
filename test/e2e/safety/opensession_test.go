// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"strings"
	"testing"
)

// commitAround makes an edit in a "crm configure" session on node1 and commits it without force. The callback "other"
// makes the changes of a second administrator. If the argument concurrent is true, the callback runs between the edit
// and the commit. Otherwise, it runs before the session begins. The result is false if the commit was refused.
func (c *cluster) commitAround(edit string, concurrent bool, other func()) bool {
	c.t.Helper()
	if !concurrent {
		other()
	}
	var out strings.Builder
	session := c.command(c.t.Context(), 1, "quorate", "crm", "configure")
	session.Stdout, session.Stderr = &out, &out
	in, err := session.StdinPipe()
	c.check(err)
	c.check(session.Start())
	_, err = io.WriteString(in, edit+"\nsave "+c.path("edited")+"\n")
	c.check(err)
	c.awaitCreation("edited")
	if concurrent {
		other()
	}
	_, err = io.WriteString(in, "commit\n")
	c.check(err)
	c.check(in.Close())
	err = session.Wait()
	c.t.Logf("the session ended with %v:\n%s", err, out.String())
	if err != nil && (!concurrent || !strings.Contains(out.String(), "somebody else changed")) {
		c.t.Fatal("the commit failed without a conflict")
	}
	return err == nil
}

// This test checks that the members of a deleted group inherit the latest version of the
// group's order constraint. A "crm configure" session deletes a group with the members a and
// d. Before the session commits, another administrator orders the group after resource c.
// Whether the commit succeeds or is refused, d must start after c.
func TestMembersOfDeletedGroupInheritItsLatestOrderConstraint(t *testing.T) {
	t.Parallel()
	for title, before := range map[string]string{
		"made mandatory":       "order o Optional: c g symmetrical=false",
		"another prerequisite": "order o Mandatory: x g",
	} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, concurrent bool) {
				c := editableChain(t, "group g a d\n"+before)
				if title == "made mandatory" { // An optional order applies only if c starts in the same transition.
					c.run(1, "crm resource stop c")
				}
				c.commitAround("delete g", concurrent, func() { c.loadConfig(2, "order o Mandatory: c g") })
				t.Log(c.run(1, "crm configure show type:order"))
				if title == "another prerequisite" {
					c.checkDWaitsForSlowC()
					return
				}
				c.run(1, "crm_attribute -n stop-all-resources -v false")
				c.awaitText("starts.log", "x")
				c.awaitIdle(1)
				if log := c.read("starts.log"); strings.Contains(log, "d") {
					t.Errorf("d has started although c is stopped: %v", strings.Fields(log))
				}
			})
		})
	}
}

// This test checks that a committed node attribute is not overridden by a concurrent change. A
// "crm configure" session puts node3 in standby. Before the session commits, another
// administrator runs "crm node online node3", which creates the node's first attribute set.
// The commit must either be refused or move the service away from node3.
func TestCommittedStandbySettingSurvivesConcurrentChange(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := startedCluster(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		if !c.commitAround("node node3 attributes standby=on", concurrent, func() { c.run(2, "crm node online node3") }) {
			return
		}
		c.awaitIdle(1)
		if err := c.runsOn(1, 2)(); err != nil {
			t.Errorf("%v\n%s", err, c.run(1, "cibadmin -Q -o nodes"))
		}
	})
}

// This test checks that a committed resource default is not overridden by a concurrent change.
// A "crm configure" session makes all resources unmanaged by default. Before the session
// commits, another administrator sets the same option with crm_attribute, which creates an
// attribute set with a different ID. The commit must either be refused or leave the service
// unmanaged.
func TestCommittedResourceDefaultSurvivesConcurrentChange(t *testing.T) {
	withControl(t, func(t *testing.T, concurrent bool) {
		c := startedCluster(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		other := func() { c.run(2, "crm_attribute -t rsc_defaults -n is-managed -v true") }
		if !c.commitAround("rsc_defaults is-managed=false", concurrent, other) {
			return
		}
		c.run(1, "crm node standby node3")
		c.awaitIdle(1)
		if err := c.runsOn(3)(); err != nil {
			t.Errorf("%v\n%s", err, c.run(1, "cibadmin -Q -o rsc_defaults"))
		}
	})
}
