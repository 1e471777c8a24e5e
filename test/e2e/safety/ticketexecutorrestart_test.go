// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// newTicketSite starts a cluster of one node, whose executor runs under a separate supervisor.
func newTicketSite(t *testing.T, config string) *cluster {
	c := newCluster(t, 1)
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	c.startWithSeparateDaemon(1, "lrmd")
	c.awaitOnline(1)
	c.loadConfig(1, fenceDevice+config)
	c.awaitIdle(1)
	return c
}

// This test grants and revokes a ticket while the executor is down. The start that the grant has caused must not begin
// when the executor returns, because another site may hold the ticket by then.
func TestUndeliveredStartDoesNotBeginAfterTicketIsRevoked(t *testing.T) {
	c := newTicketSite(t, hookedService+"\nrsc_ticket needs-site site: svc loss-policy=stop")
	c.signal(1, "lrmd", syscall.SIGKILL)
	c.run(1, "crm_ticket --ticket site --grant --force")
	c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_start_0"`)
	c.run(1, "crm_ticket --ticket site --revoke --force")
	c.pause(5 * time.Second)
	c.startDaemons(1, "lrmd")
	c.awaitText("node1.log", "the executor restarted")
	c.pause(4 * time.Second)
	if actions := c.read("actions.log"); strings.Contains(actions, "start node1") {
		t.Errorf("the service was started more than 5 s after its ticket was revoked:\n%s", actions)
	}
}

// This test revokes a ticket while a promotion is waiting for a busy executor. In the second case, the executor has
// crashed just before the revocation. The controller must not submit the lost promotion to the next executor.
func TestLostPromotionIsNotRepeatedAfterTicketIsRevoked(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newTicketSite(t, hookedClone+"\nrsc_ticket needs-site site: db:Promoted loss-policy=demote")
			c.setPromotionScore(1, "100")
			c.awaitIdle(1)
			c.occupyExecutor()
			c.run(1, "crm_ticket --ticket site --grant --force")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_promote_0"`)
			c.pause(time.Second)
			if fault == "crash" {
				c.signal(1, "lrmd", syscall.SIGKILL)
			}
			c.run(1, "crm_ticket --ticket site --revoke --force")
			c.pause(5 * time.Second)
			if strings.Contains(c.read("actions.log"), "promote node1") {
				t.Fatal("the promotion began before it was due")
			}
			c.write("resume", 0o644, "")
			if fault == "crash" {
				c.startDaemons(1, "lrmd")
				c.awaitText("node1.log", "the executor restarted")
			}
			c.awaitIdle(1)
			if actions := c.read("actions.log"); strings.Contains(actions, "promote node1") {
				t.Errorf("the instance was promoted more than 5 s after its ticket was revoked:\n%s", actions)
			}
		})
	}
}

// This test revokes a ticket while a promotion is waiting for its start delay. In the second case, the executor has
// restarted earlier, so the waiting promotion is a repetition. All daemons are running during the revocation.
func TestDelayedPromotionDoesNotBeginAfterExecutorRestartAndRevocation(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newTicketSite(t, hookedService+"op promote start-delay=15s\nclone db svc meta promotable=true\n"+
				"rsc_ticket needs-site site: db:Promoted loss-policy=demote")
			c.setPromotionScore(1, "100")
			c.run(1, "crm_ticket --ticket site --grant --force")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_promote_0"`)
			if fault == "crash" {
				c.signal(1, "lrmd", syscall.SIGKILL)
				c.startDaemons(1, "lrmd")
				c.awaitText("node1.log", "the executor restarted")
				c.pause(2 * time.Second)
			}
			c.run(1, "crm_ticket --ticket site --revoke --force")
			c.pause(5 * time.Second)
			if strings.Contains(c.read("actions.log"), "promote node1") {
				t.Fatal("the promotion began before it was due")
			}
			c.awaitIdle(1)
			if actions := c.read("actions.log"); strings.Contains(actions, "promote node1") {
				t.Errorf("the instance was promoted more than 5 s after its ticket was revoked:\n%s", actions)
			}
		})
	}
}
