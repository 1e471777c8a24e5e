// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a stop in progress keeps its timeout of 10 minutes when daemons
// restart. The resource has been deleted, so the timeout is no longer in the configuration.
// The stop takes longer than the default timeout plus cluster-delay, so falling back to the
// default would make it fail.
func TestSlowStopOfDeletedResourceSurvivesDaemonCrashes(t *testing.T) {
	for title, daemons := range map[string][]string{
		"control": nil, "controller": {"crmd"}, "executor and controller": {"lrmd", "crmd"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=600s"+preferNode3)
			c.awaitService(3)
			c.write("hook-stop-node3", 0o644, "sleep 300\n")
			c.run(1, "crm -F configure delete home")
			c.run(1, "cibadmin --delete --xpath //primitive[@id='svc']")
			c.awaitCreation("ran-stop-node3")
			for _, daemon := range daemons {
				c.pause(2 * time.Second)
				c.signalProcesses(3, daemon, syscall.SIGKILL)
			}
			c.checkSlowActionIsAwaited()
		})
	}
}

// This test checks that a running reload keeps its timeout of 10 minutes when the node's controller restarts.
func TestSlowReloadSurvivesControllerCrash(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, "")
		agent := strings.Replace(listenerAgent, "case $1 in", "[ $1 != reload-agent ] || sleep 300\ncase $1 in", 1)
		c.write("ocf/test/port", 0o755, strings.ReplaceAll(agent, "@DIR@", c.dir))
		c.loadConfig(1, "primitive svc ocf:test:port params port=1 op monitor interval=2s op reload-agent timeout=600s"+preferNode3)
		c.awaitService(3)
		c.awaitIdle(1)
		c.run(1, "crm_resource -r svc -p port -v 2")
		c.awaitText("ports.log", "reload-agent node3")
		if faulty {
			c.pause(2 * time.Second)
			c.signalProcesses(3, "crmd", syscall.SIGKILL)
		}
		c.checkSlowActionIsAwaited()
	})
}

// checkSlowActionIsAwaited checks that no action fails, and that no node is fenced, within 100 s.
func (c *cluster) checkSlowActionIsAwaited() {
	c.t.Helper()
	c.pause(5 * time.Second)
	c.t.Log(c.run(1, "cibadmin -Q --xpath //node_state[@uname='node3']//lrm_rsc_op[@id='svc_last_0']"))
	c.pause(95 * time.Second)
	if status := c.run(1, "crm_mon -1f"); c.fencings() > 0 || strings.Contains(status, "Failed Resource Actions") {
		c.t.Errorf("%d fencings:\n%s", c.fencings(), status)
	}
}
