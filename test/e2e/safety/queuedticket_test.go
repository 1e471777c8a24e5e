// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd/queue"
)

// occupyExecutor fills all slots of node1's executor with starts, which end when the file "resume" exists.
func (c *cluster) occupyExecutor() {
	c.t.Helper()
	c.write("ocf/test/slow", 0o755, fmt.Sprintf(`#!/bin/sh
cd %s
case $1 in
meta-data) echo '<resource-agent name="slow"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch "$OCF_RESOURCE_INSTANCE"; %s ;;
stop) rm -f "$OCF_RESOURCE_INSTANCE" ;;
monitor) [ -e "$OCF_RESOURCE_INSTANCE" ] || exit 7 ;;
esac
`, c.dir, awaitResume))
	const defaultActionLimit = 8
	slots, config := queue.DefaultConfig(runtime.NumCPU()).MaxOnce, ""
	if slots >= defaultActionLimit {
		config = fmt.Sprintf("property node-action-limit=%d\n", 2*slots)
	}
	for i := range slots {
		config += fmt.Sprintf("primitive slow%d ocf:test:slow op start timeout=120s\n", i)
	}
	c.loadConfig(1, config)
	for i := range slots {
		c.awaitCreation(fmt.Sprintf("slow%d", i))
	}
}

// This test revokes a ticket while the start of its resource is waiting in the executor. The start must not begin
// afterward, because another site may hold the ticket by then.
func TestWaitingStartDoesNotBeginAfterTicketIsRevoked(t *testing.T) {
	for title, options := range map[string]string{"busy executor": "", "start delay": " op start start-delay=15s"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 1)
			c.start(1)
			c.awaitOnline(1)
			c.loadConfig(1, fenceDevice+service+options+"\nrsc_ticket needs-site site: svc loss-policy=stop")
			c.awaitIdle(1)
			if options == "" {
				c.occupyExecutor()
			}
			c.run(1, "crm_ticket --ticket site --grant --force")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_start_0"`)
			c.run(1, "crm_ticket --ticket site --revoke --force")
			c.pause(5 * time.Second)
			if c.fileContains("actions.log", "start node1")() == nil {
				t.Fatal("the start began before it was due")
			}
			c.write("resume", 0o644, "")
			c.awaitIdle(1)
			if c.fileContains("actions.log", "start node1")() == nil {
				t.Errorf("the service was started more than 5 s after its ticket was revoked:\n%s", c.read("actions.log"))
			}
		})
	}
}
