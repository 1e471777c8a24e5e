// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// randomPairs returns about the given number of kilobytes of name-value pairs. The values are random, so a chunk that
// is lost or out of order changes the result.
func randomPairs(prefix string, kilobytes int) string {
	var pairs strings.Builder
	for i := range kilobytes {
		fmt.Fprintf(&pairs, `<nvpair id="%s-%d" name="%[1]s%[2]d" value="`, prefix, i)
		for range 35 {
			pairs.WriteString(rand.Text())
		}
		pairs.WriteString(`é&amp;&#10;"/>`)
	}
	return pairs.String()
}

// addLargeSets adds 1.2 MB to the configuration and another 1.2 MB to the status section. Each of these sections
// is then so large that every release transfers it in several chunks.
func (c *cluster) addLargeSets(node int, id string) {
	c.t.Helper()
	c.write("large.xml", 0o644, fmt.Sprintf(`<node id="%d"><instance_attributes id="%s">%s</instance_attributes></node>`,
		node, id, randomPairs(id, 1200)))
	c.run(node, "cibadmin --modify --scope nodes --xml-file "+c.path("large.xml"))
	c.write("large.xml", 0o644, fmt.Sprintf(`<status><tickets><ticket_state id="%s">%s</ticket_state></tickets></status>`,
		id, randomPairs(id+"-status", 1200)))
	c.run(node, "cibadmin --modify --scope status --xml-file "+c.path("large.xml"))
}

// This test checks that two releases can exchange a large CIB in both directions. The two nodes restart in turn.
// After each restart, the node receives the CIB from its peer, which runs a different release. Finally, node2
// switches back to its original release, which must be able to read the CIB that is stored on disk.
func TestLargeCIBIsTransferredBetweenReleases(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"upgrade": {old, present}, "downgrade": {present, old}} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2, "token: 5000")
			c.startFrom(bins[0], 1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s")
			c.awaitService(1, 2)
			for i, step := range []struct{ source, receiver int }{{1, 2}, {2, 1}, {1, 2}} {
				c.stop(step.receiver)
				c.awaitService(step.source)
				id := fmt.Sprint("set", i)
				c.addLargeSets(step.source, id)
				queries := []string{"cibadmin -Q --xpath //instance_attributes[starts-with(@id,'set')]", "cibadmin -Q --xpath //tickets"}
				want := []string{c.run(step.source, queries[0]), c.run(step.source, queries[1])}
				c.startFrom([]string{bins[1], bins[0], bins[1]}[i], step.receiver)
				c.awaitOnline(step.receiver, step.source)
				c.awaitIdle(step.receiver)
				for j, query := range queries {
					for n := 1; n <= 2; n++ {
						if got := c.run(n, query); got != want[j] || len(got) < 1<<20 {
							t.Fatalf("%s: %s prints %d bytes that differ from the expected %d", name(n), query, len(got), len(want[j]))
						}
					}
				}
			}
			c.run(2, "crm_attribute -n migration-limit -v 7")
			want := c.run(2, "cibadmin -Q -o nodes")
			c.powerOff(1, 2)
			c.startFrom(bins[0], 2)
			c.awaitOutput(2, "cibadmin -Q -o crm_config", "migration-limit")
			if c.run(2, "cibadmin -Q -o nodes") != want {
				t.Error("the other release reads a different CIB from the disk")
			}
			if c.fencings() > 0 {
				t.Error("a node was fenced")
			}
		})
	}
}

// This test checks that an interrupted transfer of a large CIB between two releases loses no data. Node3 starts
// with a different release than node1 and node2, and receives the CIB over a slow link. The CIB daemon of the
// sender or the receiver crashes during the transfer. A write that was made while node3 was stopped must survive,
// and the service must keep running.
func TestInterruptedCIBTransferBetweenReleasesLosesNothing(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"older sender": {old, present}, "newer sender": {present, old}} {
		for victim, n := range map[string]int{"sender": 1, "receiver": 3} {
			t.Run(title+"/crash of the "+victim, func(t *testing.T) {
				c := newCluster(t, 3, "token: 5000")
				c.startInOrder(bins[0], bins[0], old)
				c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node2")
				c.awaitService(2)
				c.stop(3)
				c.addLargeSets(1, "set")
				c.run(1, "crm_attribute -n migration-limit -v 7")
				c.awaitIdle(1)
				c.write("actions.log", 0o644, "")
				c.limitBandwidth("10mbit", 1000, 1, 2, 3)
				c.startFrom(bins[1], 3)
				c.pause(2500 * time.Millisecond)
				c.signalProcesses(n, "cibd", syscall.SIGKILL)
				c.checkUndisturbed(20 * time.Second)
				c.awaitOnline(3, 1, 2)
				c.checkWriteOnNodes(1, 2, 3)
				c.check(os.Remove(c.path("active-node2")))
				c.awaitService(2)
			})
		}
	}
}
