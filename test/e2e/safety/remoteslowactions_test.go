// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"syscall"
	"testing"
)

// This test checks that a healthy remote node is not fenced if its connection is moved, restarted or interrupted
// while a slow operation is running on the node.
func TestSlowRemoteOperationSurvivesReconnection(t *testing.T) {
	kills := func(node int, daemon string) remoteStep {
		return func(c *cluster) { c.signalProcesses(node, daemon, syscall.SIGKILL) }
	}
	slowStop := editsService(`stop) rm`, `stop) [ "$file" != active-node4 ] || sleep 9; rm`)
	leaves := configures("location far svc -inf: node4")
	during := func(events ...remoteStep) []remoteStep {
		return append(append([]remoteStep{slowStop, leaves}, events...), serviceReaches(1, 2, 3), remoteIsSpared)
	}
	noMigration := configures(explicitConnection + "meta allow-migrate=false")
	monitored := configures(service + " op monitor interval=1s timeout=2s on-fail=fence")
	runRemoteScenarios(t, map[string][]remoteStep{
		"move":             during(runsTool("crm node standby node2")),
		"restart":          during(noMigration, runsTool("crm node standby node2")),
		"holder stops":     during(func(c *cluster) { c.stop(2) }),
		"executor":         during(kills(2, "lrmd")),
		"store":            during(kills(2, "cibd"), runsTool("crm node standby node2")),
		"daemon":           during(kills(4, "remoted"), startsRemote),
		"holder and move":  during(losesHolder, configures("location holder node4 100: node3")),
		"DC and move":      during(kills(1, "crmd"), waits(2), runsTool("crm node standby node2")),
		"holder and stop":  during(losesHolder, runsTool("crm resource stop node4")),
		"drain and holder": {slowStop, stopsRemote, losesHolder, serviceReaches(1, 3), remoteIsSpared},
		"drain and move":   {slowStop, noMigration, stopsRemote, func(c *cluster) { c.stop(2) }, serviceReaches(1, 3), remoteIsSpared},
		"drain and daemon": {slowStop, stopsRemote, kills(4, "remoted"), startsRemote, waits(10), serviceReaches(4), remoteIsSpared},
		"long pause": {
			monitored, runsTool("crm resource unmanage node4"), losesHolder, waits(35), runsTool("crm resource manage node4"),
			waits(4), remoteIsSpared,
		},
		"isolated holder": {
			slowStop, func(c *cluster) {
				c.dropPackets("meta l4proto udp ip saddr 127.0.0.12")
				c.dropPackets("meta l4proto udp ip daddr 127.0.0.12")
			}, waits(20), serviceReaches(1, 3, 4), remoteIsSpared,
		},
		"start and drain": {
			runsTool("crm resource stop svc"), slowsAction("start", "8"), runsTool("crm resource start svc"), stopsRemote,
			func(c *cluster) { c.check(os.Remove(c.path("slow-start"))) }, serviceReaches(1, 2, 3), remoteIsSpared,
		},
	})
}
