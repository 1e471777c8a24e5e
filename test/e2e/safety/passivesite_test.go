// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"syscall"
	"testing"
)

// This test checks that an interrupted probe causes no fencing at a site that does not hold
// the ticket. The service depends on the ticket with loss-policy=fence, and is not running
// anywhere. An unfinished probe must not make the cluster assume that the service is running
// without its ticket.
func TestSiteWithoutTicketIsNotFencedForAnInterruptedProbe(t *testing.T) {
	t.Parallel()
	for title, fault := range map[string]func(c *cluster){
		"lrmd crashes": func(c *cluster) { c.signalProcesses(3, "lrmd", syscall.SIGKILL) },
		"DC crashes": func(c *cluster) {
			c.signalProcesses(1, "crmd", syscall.SIGKILL)
			c.signalProcesses(2, "crmd", syscall.SIGKILL)
		},
		"node stops": func(c *cluster) { c.stop(3) },
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.run(1, "crm_ticket -t main -g --force")
			c.loadConfig(1, "rsc_ticket here main: svc loss-policy=fence")
			c.run(1, "crm_ticket -t main --standby")
			c.awaitIdle(1)
			c.run(1, "crm_ticket -t main -r --force")
			c.write("slow-monitor", 0o644, "5")
			c.write("actions.log", 0o644, "")
			refresh := c.spawn(1, "quorate", "crm_resource", "--refresh", "-r", "svc")
			c.awaitText("actions.log", "monitor node3")
			fault(c)
			c.check(os.Remove(c.path("slow-monitor")))
			_ = refresh.Wait() // Ignore the error, because the injected fault can make the refresh fail.
			c.awaitIdle(1)
			if c.fencings() > 0 || len(c.activeNodes()) > 0 {
				t.Errorf("fenced: %q; the service runs on %v", c.read("fencing.log"), c.activeNodes())
			}
		})
	}
}
