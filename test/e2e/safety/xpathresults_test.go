// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// forReleaseLayouts runs a test on several clusters of three nodes with different releases. It passes the node on
// which the test must write.
func forReleaseLayouts(t *testing.T, test func(t *testing.T, c *cluster, writer int)) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct {
		bins   []string
		writer int
	}{
		"first node upgraded":     {[]string{present, old, old}, 1},
		"last node upgraded":      {[]string{old, old, present}, 3},
		"two nodes upgraded":      {[]string{old, present, present}, 2},
		"write on an older node":  {[]string{present, present, old}, 3},
		"control with this build": {[]string{present, present, present}, 1},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			for i, bin := range tc.bins {
				c.startFrom(bin, i+1)
			}
			c.bin = tc.bins[tc.writer-1]
			c.awaitOnline(1, 2, 3)
			test(t, c, tc.writer)
		})
	}
}

// This test revokes a ticket with an XPath 1.0 expression whose result depends on the library's version. The revocation must
// either fail or stay in effect.
func TestTicketRevocationWithReversedComparisonIsNotLost(t *testing.T) {
	forReleaseLayouts(t, func(t *testing.T, c *cluster, writer int) {
		const path = "//ticket_state['site'=@id]"
		c.loadConfig(writer, fenceDevice+service+"\nrsc_ticket needs site: svc loss-policy=stop")
		c.run(writer, "crm_ticket -t site --grant --force")
		c.awaitService(1, 2, 3)
		c.write("revoked.xml", 0o644, `<ticket_state id="site" granted="false"/>`)
		if _, err := c.try(writer, "cibadmin --modify --xpath "+path+" --xml-file "+c.path("revoked.xml")); err != nil {
			t.Log("the revocation was refused: ", err)
			return
		}
		c.pause(3 * time.Second)
		c.awaitIdle(writer)
		if tickets := c.run(writer, "crm_ticket -l"); !strings.Contains(tickets, "revoked") || len(c.activeNodes()) > 0 {
			t.Errorf("the acknowledged revocation is lost, and the service runs on %v:\n%s", c.activeNodes(), tickets)
		}
	})
}

// This test deletes the first monitor of every resource. Some versions of the XPath library apply the position to the whole
// result, and select only one monitor. The write must either fail or delete everything that a query on its node selects.
func TestDeletionWithPositionAfterConditionIsNotLost(t *testing.T) {
	forReleaseLayouts(t, func(t *testing.T, c *cluster, writer int) {
		const path = "//op[@name='monitor'][1]"
		c.loadConfig(writer, fenceDevice+
			"primitive a ocf:test:service params mark=a op monitor interval=10s\n"+
			"primitive b ocf:test:service params mark=b op monitor interval=10s")
		c.awaitIdle(writer)
		selected := c.run(writer, "cibadmin --query --xpath "+path)
		if _, err := c.try(writer, "cibadmin --delete-all --force --xpath "+path); err != nil {
			t.Log("the deletion was refused: ", err)
			return
		}
		c.pause(3 * time.Second)
		c.awaitIdle(writer)
		for node := 1; node <= 3; node++ {
			resources := c.run(node, "cibadmin --query --scope resources")
			for _, id := range []string{"a-monitor-10s", "b-monitor-10s"} {
				if was, is := strings.Contains(selected, id), strings.Contains(resources, id); was == is {
					t.Errorf("%s: selected by the acknowledged deletion: %t, still present on %s: %t", id, was, name(node), is)
				}
			}
		}
	})
}

// This test deletes the constraints with a negative number as their score. Some versions of the XPath library read -INFINITY
// as a number. The ban must be deleted only if a query on the writing node selects it.
func TestDeletionByScoreRemovesOnlyWhatItSelects(t *testing.T) {
	forReleaseLayouts(t, func(t *testing.T, c *cluster, writer int) {
		const path = "//rsc_location[@score<0]"
		c.loadConfig(writer, fenceDevice+service+preferNode3+"\nlocation ban svc -inf: node3")
		c.awaitService(1, 2)
		selected, _ := c.try(writer, "cibadmin --query --xpath "+path) // The query fails if it selects nothing.
		if _, err := c.try(writer, "cibadmin --delete-all --force --xpath "+path); err != nil {
			t.Log("the deletion was refused: ", err)
			return
		}
		c.pause(3 * time.Second)
		c.awaitIdle(writer)
		constraints := c.run(writer, "cibadmin --query --scope constraints")
		if was, is := strings.Contains(selected, `"ban"`), strings.Contains(constraints, `"ban"`); was == is {
			t.Errorf("ban selected: %t, still present: %t; the service runs on %v", was, is, c.activeNodes())
		}
	})
}
