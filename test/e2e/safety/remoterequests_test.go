// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func remoteIsFenced(c *cluster) {
	lab.Until(c.t, 30*time.Second, "node4 is fenced", c.fileContains("fencing.log", "node4"))
}

func editsService(old, text string) remoteStep {
	return func(c *cluster) {
		c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), old, text, 1))
	}
}

func waits(seconds time.Duration) remoteStep {
	return func(c *cluster) { c.pause(seconds * time.Second) }
}

// breaksFencing makes the fence device fail until repairsFencing is called.
func breaksFencing(c *cluster) {
	c.write("broken-device", 0o644, "")
	for n := 1; n <= 3; n++ {
		file := name(n) + "/usr/sbin/fence_recorded"
		c.write(file, 0o755, strings.Replace(c.read(file), "*action=reboot*)",
			"*action=reboot*) [ -e "+c.path("broken-device")+" ] && exit 1;", 1))
	}
}

func repairsFencing(c *cluster) { c.check(os.Remove(c.path("broken-device"))) }

// This test checks that setting the node attribute "terminate" fences a remote node, just as it fences a cluster
// node.
func TestTerminateAttributeFencesRemoteNode(t *testing.T) {
	terminates := func(node string) remoteStep {
		return runsTool("crm_attribute -n terminate -v true -l reboot -N " + node)
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {terminates("node3"), func(c *cluster) { c.awaitText("fencing.log", "node3") }},
		"remote":  {terminates("node4"), remoteIsFenced},
	})
}

// This test checks that a failed stop gets a remote node fenced, even if its connection moves or restarts before
// the fencing succeeds. The fencing is slow or fails at first, and nobody cleans up the failure.
func TestFailedStopFencesRemoteNodeDespiteReconnection(t *testing.T) {
	failsStop := editsService(`stop) rm -f "$file"`, `stop) rm -f "$file"; [ "$file" != active-node4 ] || exit 1`)
	leaves := configures("location far svc -inf: node4")
	noMigration := configures(explicitConnection + "meta allow-migrate=false")
	delays := configures(strings.TrimSpace(fenceDevice) + " pcmk_delay_base=12s")
	standby := runsTool("crm node standby node2")
	killsController := func(c *cluster) { c.signalProcesses(2, "crmd", syscall.SIGKILL) }
	runRemoteScenarios(t, map[string][]remoteStep{
		"control":    {failsStop, breaksFencing, leaves, waits(6), repairsFencing, remoteIsFenced},
		"restart":    {noMigration, failsStop, breaksFencing, leaves, standby, waits(6), repairsFencing, remoteIsFenced},
		"drain":      {failsStop, breaksFencing, stopsRemote, killsRemote, startsRemote, waits(6), repairsFencing, remoteIsFenced},
		"delay":      {noMigration, delays, failsStop, leaves, standby, remoteIsFenced},
		"controller": {delays, failsStop, leaves, killsController, remoteIsFenced},
		"holder":     {delays, failsStop, leaves, losesHolder, remoteIsFenced},
	})
}

// This test checks that a remote node is fenced after a monitor with on-fail=fence has failed on it. This must
// hold even if the connection to the remote node is interrupted before the fencing succeeds.
func TestFailedMonitorFencesRemoteNodeDespiteReconnection(t *testing.T) {
	monitored := configures(service + " op monitor interval=1s on-fail=fence")
	delays := configures(strings.TrimSpace(fenceDevice) + " pcmk_delay_base=12s")
	crashes := func(c *cluster) { c.check(os.Remove(c.path("active-node4"))); c.pause(3 * time.Second) }
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {monitored, delays, crashes, remoteIsFenced},
		"move":    {monitored, breaksFencing, crashes, runsTool("crm node standby node2"), waits(5), repairsFencing, remoteIsFenced},
	})
}

// This test checks that a service stays blocked after a stop with on-fail=block has failed on a remote node. The
// connection to the remote node then moves or restarts. Nobody cleans up the failure, so the service must not
// start elsewhere.
func TestRemoteServiceStaysBlockedAfterReconnection(t *testing.T) {
	blocks := func(options string, events ...remoteStep) []remoteStep {
		steps := []remoteStep{
			configures(service + " op stop interval=0 on-fail=block\n" + explicitConnection + options),
			editsService(`stop) rm -f "$file"`, `stop) rm -f "$file"; [ "$file" != active-node4 ] || exit 1`),
			configures("location far svc -inf: node4"),
		}
		return append(append(steps, events...), waits(6), func(c *cluster) {
			if nodes := c.activeNodes(); len(nodes) > 0 && c.fencings() == 0 {
				c.t.Errorf("the blocked service was started on %v", nodes)
			}
		})
	}
	standby := runsTool("crm node standby node2")
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": blocks("", standby),
		"restart": blocks("meta allow-migrate=false", standby),
		"daemon":  blocks("", stopsRemote, startsRemote),
	})
}
