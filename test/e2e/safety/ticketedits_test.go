// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// chainCluster returns a cluster with the given order constraint and the resources a, b, c, d and x, none of which
// is running. Each start takes a second and is recorded in starts.log.
func chainCluster(t *testing.T, order string) *cluster {
	t.Helper()
	c := startedCluster(t, fenceDevice+"property stop-all-resources=true")
	c.write("ocf/test/service", 0o755, strings.NewReplacer("@DIR@", c.dir, `start) touch "$file"`,
		`start) sleep 1; echo "$OCF_RESKEY_mark" >>starts.log; touch "$file"`).Replace(serviceAgent))
	for id := range strings.FieldsSeq("a b c d x") {
		order += fmt.Sprintf("\nprimitive %s ocf:test:service params mark=%[1]s", id)
	}
	c.loadConfig(1, order)
	// Wait for the probes to finish. Callers rewrite the agent's script, and a probe that was still running would then
	// fail.
	c.awaitIdle(1)
	return c
}

func (c *cluster) checkDStartsAfterC() {
	c.t.Helper()
	c.run(1, "crm_attribute -n stop-all-resources -v false")
	c.awaitText("starts.log", "c")
	c.awaitText("starts.log", "d")
	if log := c.read("starts.log"); strings.Index(log, "d") < strings.Index(log, "c") {
		c.t.Errorf("the start order is %v, and the constraint is %s", strings.Fields(log), c.run(1, "crm configure show o"))
	}
}

// This test checks that concurrent edits of the order constraint "a b c" keep the intended order. One
// administrator adds x at the beginning in a crm shell session. Before that session commits, a second
// administrator appends d. Afterward, d must still start after c.
func TestConcurrentEditsOfOrderConstraintKeepSequence(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := chainCluster(t, "order o Mandatory: a b c")
		c.write("order.crm", 0o644, "order o Mandatory: "+map[bool]string{false: "x a b c", true: "( a x ) b c"}[faulty]+"\n")
		var out strings.Builder
		session := c.command(t.Context(), 1, "quorate", "crm", "configure")
		session.Stdout, session.Stderr = &out, &out
		in, err := session.StdinPipe()
		c.check(err)
		c.check(session.Start())
		_, err = io.WriteString(in, "load update "+c.path("order.crm")+"\nsave "+c.path("edited")+"\n")
		c.check(err)
		c.awaitCreation("edited")
		c.loadConfig(2, "order o Mandatory: a b c d")
		_, err = io.WriteString(in, "commit\n")
		c.check(err)
		c.check(in.Close())
		t.Log(session.Wait(), out.String())
		c.checkDStartsAfterC()
	})
}

// This test checks that a duplicate ID does not prevent the recovery of a service. Two constraints share a rule, and a
// granted ticket has the same ID as that rule. The configuration also has a location constraint with two rules, which
// makes the scheduler transform the CIB. The duplicate ID must not make that transformation fail.
func TestRecoveryWorksWhenTicketAndRuleShareID(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.write("more.crm", 0o644, "location places svc rule 20: rack eq 1 rule 10: rack eq 2\n"+
			"location one svc rule $id=east 10: site eq east\nlocation two switch rule $id-ref=east\n")
		t.Log(c.run(1, "crm configure load update "+c.path("more.crm")))
		t.Log(c.run(1, "crm_ticket -g --force -t "+map[bool]string{false: "west", true: "east"}[faulty]))
		c.powerOff(3)
		for i := 0; i < 500 && c.runsOn(1, 2)() != nil; i++ {
			c.pause(100 * time.Millisecond)
		}
		if err := c.runsOn(1, 2)(); err != nil {
			t.Errorf("%v; fenced: %q", err, c.read("fencing.log"))
			t.Log(c.try(1, "crm_mon -1"))
			t.Log(c.try(1, "crm_verify -LV"))
		}
	})
}

// This test checks that no instance of a clone keeps running after its ticket is revoked with loss-policy=fence.
// The clone runs on all three nodes, or on only one node in the control case.
func TestTicketLossLeavesNoCloneInstanceRunning(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.run(1, "crm_ticket -t east -g --force")
		c.loadConfig(1, fmt.Sprintf("clone all svc meta clone-max=%d\nrsc_ticket here east: all loss-policy=fence",
			map[bool]int{false: 1, true: 3}[faulty]))
		c.awaitIdle(1)
		c.run(1, "crm_ticket -t east -r --force")
		for i := 0; i < 450 && len(c.activeNodes()) > 0; i++ {
			c.pause(100 * time.Millisecond)
			for n := 1; n <= 3; n++ {
				if strings.Contains(c.read("fencing.log"), name(n)) {
					c.powerOff(n)
				}
			}
		}
		t.Logf("fenced: %q", c.read("fencing.log"))
		for _, node := range c.activeNodes() {
			t.Errorf("the service runs on %s without its ticket", node)
			t.Log(c.try(int(node[4]-'0'), "crm_mon -1"))
		}
	})
}

// This test checks that a node's shutdown does not cut short the dampening delay of an attribute on another node.
// First, node3 deletes an attribute for which node3 has no value. The dampening delay of that deletion expires. Later,
// node2 deletes its own value of the attribute and sets it again within the delay, while node3 shuts down. The deletion
// on node2 must never reach the CIB, so no clone instance may stop.
func TestPeerShutdownDoesNotShortenAttributeDampening(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithAttributes(t, 0, "")
		c.run(3, "attrd_updater -n connected -D")
		c.awaitOutput(1, "crm_mon -1", "Started: [ node1 node2 ]")
		c.awaitIdle(1)
		c.run(2, "attrd_updater -n connected -B 1 -d 10s")
		c.write("actions.log", 0o644, "")
		if faulty {
			c.run(3, "attrd_updater -n connected -D")
		}
		c.pause(22 * time.Second)
		c.run(2, "attrd_updater -n connected -D")
		c.stop(3)
		c.pause(3 * time.Second)
		c.run(2, "attrd_updater -n connected -U 1")
		c.pause(2 * time.Second)
		c.wantNoInstanceStopped()
	})
}
