// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"strings"
	"testing"
)

// wantStandby checks that a node has the permanent attribute standby=on once the cluster is idle.
func (c *cluster) wantStandby(node int) {
	c.t.Helper()
	c.awaitIdle(1)
	out, err := c.try(1, "crm_attribute --name standby --query --node "+name(node))
	if err != nil || !strings.Contains(out, "value=on") {
		c.t.Errorf("the acknowledged standby is lost: %s\nthe service runs on %v\n%s",
			out, c.activeNodes(), c.run(1, "cibadmin --query --scope nodes"))
	}
}

// This test checks that the attributes of a newly declared node are not lost if the node joins before the
// declaration is committed. A "crm configure" session declares node3 with standby=on. Node3 then joins for the
// first time, and the session commits. The commit must take effect or be refused. In the control case, the session
// commits before node3 joins.
func TestDeclaredNodeKeepsItsAttributesIfItJoinsBeforeTheCommit(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3)
		c.start(1, 2)
		c.awaitOnline(1, 2)
		c.loadConfig(1, fenceDevice+service+preferNode3)
		c.awaitService(1, 2)
		c.awaitIdle(1)
		var out strings.Builder
		session := c.command(t.Context(), 1, "quorate", "crm", "configure")
		session.Stdout, session.Stderr = &out, &out
		in, err := session.StdinPipe()
		c.check(err)
		c.check(session.Start())
		_, err = io.WriteString(in, "node node3 attributes standby=on\nsave "+c.path("edited")+"\n")
		c.check(err)
		c.awaitCreation("edited")
		if faulty {
			c.start(3)
			c.awaitOnline(1, 2, 3)
			c.awaitIdle(1)
		}
		_, err = io.WriteString(in, "commit\n")
		c.check(err)
		c.check(in.Close())
		err = session.Wait()
		t.Logf("the session printed %q (error: %v)", out.String(), err)
		if err != nil && faulty {
			return
		}
		if !faulty {
			c.start(3)
			c.awaitOutput(1, "crmadmin --status node3", "S_NOT_DC")
		}
		c.wantStandby(3)
		t.Logf("%d fencings", c.fencings())
	})
}
