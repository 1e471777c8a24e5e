// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// A start is ordered while the executor of node3 is down, and node3 is then isolated for a while. Fencing is disabled. No
// agent fails, so the service must run once the executor and the network are back. The control has no isolation.
func TestUndeliveredStartDoesNotFailAfterLossOfQuorum(t *testing.T) {
	for _, fault := range []string{"control", "isolation"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, noFencing+hookedService+"meta target-role=Stopped\n"+
				"location not1 svc -inf: node1\nlocation not2 svc -inf: node2")
			c.signal(3, "lrmd", syscall.SIGKILL)
			c.run(1, "crm_resource -r svc --meta -p target-role -v Started")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_start_0"`)
			if fault == "isolation" {
				c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
				c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
				c.awaitText("node3.log", "quorum is lost")
			}
			c.pause(4 * time.Second)
			c.startDaemons(3, "lrmd")
			c.awaitText("node3.log", "the executor restarted")
			c.pause(3 * time.Second)
			if fault == "isolation" {
				c.heal()
			}
			c.awaitOnline(1, 2, 3)
			c.pause(15 * time.Second)
			if !c.hasFile("active-node3") {
				t.Errorf("the service is stopped:\n%s\n%s", c.run(1, "crm_mon -1 -f"), c.read("actions.log"))
			}
		})
	}
}

// A promotion is ordered while the executor is down, and a ticket that no resource needs is then revoked. The promotion
// has never reached an executor, so the healthy instance must not be stopped.
func TestUndeliveredPromotionDoesNotFailAfterUnrelatedRevocation(t *testing.T) {
	for _, fault := range []string{"control", "revocation"} {
		t.Run(fault, func(t *testing.T) {
			c := newTicketSite(t, "primitive svc ocf:test:hooked op monitor interval=3s role=Promoted\nclone db svc meta promotable=true")
			c.run(1, "crm_ticket --ticket other --grant --force")
			c.awaitIdle(1)
			c.signal(1, "lrmd", syscall.SIGKILL)
			c.setPromotionScore(1, "100")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_promote_0"`)
			if fault == "revocation" {
				c.run(1, "crm_ticket --ticket other --revoke --force")
			}
			c.pause(4 * time.Second)
			c.startDaemons(1, "lrmd")
			c.awaitText("node1.log", "the executor restarted")
			c.pause(8 * time.Second)
			if actions := c.read("actions.log"); strings.Contains(actions, "stop node1") || !c.hasFile("promoted-node1") {
				t.Errorf("the instance was stopped or is not promoted:\n%s\n%s", c.run(1, "crm_mon -1 -f"), actions)
			}
		})
	}
}

// A promotion is waiting for its start delay when the controller restarts. In the second case, the executor has restarted
// earlier, so the promotion is a repetition. All daemons are running when the ticket is revoked.
func TestAdoptedRepetitionOfPromotionIsCanceledAfterRevocation(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newTicketSite(t, hookedService+"op promote start-delay=30s\nclone db svc meta promotable=true\n"+
				"rsc_ticket needs-site site: db:Promoted loss-policy=demote")
			c.setPromotionScore(1, "100")
			c.run(1, "crm_ticket --ticket site --grant --force")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_promote_0"`)
			if fault == "crash" {
				c.signal(1, "lrmd", syscall.SIGKILL)
				c.startDaemons(1, "lrmd")
				c.awaitText("node1.log", "the executor restarted")
			}
			c.pause(2 * time.Second)
			c.signalProcesses(1, "crmd", syscall.SIGKILL)
			c.pause(10 * time.Second)
			c.awaitOnline(1)
			c.run(1, "crm_ticket --ticket site --revoke --force")
			c.pause(5 * time.Second)
			if strings.Contains(c.read("actions.log"), "promote node1") {
				t.Fatal("the promotion began before it was due")
			}
			c.pause(22 * time.Second)
			if actions := c.read("actions.log"); strings.Contains(actions, "promote node1") {
				t.Errorf("the instance was promoted more than 5 s after its ticket was revoked:\n%s", actions)
			}
		})
	}
}
