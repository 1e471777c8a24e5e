// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	forceStop  = "crm_resource -r svc --force-stop --force"
	forceStart = "crm_resource -r svc --force-start --force"
)

// This test checks that a service does not run twice after it was restarted by hand on a node where probes are
// disabled. During maintenance, an administrator restarts the service on node1 with --force-stop and
// --force-start, and bans it from node1. The service moves when the maintenance ends.
func TestForcedRestartWithoutProbesDoesNotDuplicateService(t *testing.T) {
	for title, config := range map[string]string{
		"discovery":      "\nlocation home svc resource-discovery=never 100: node1",
		"startup probes": "\nlocation home svc 100: node1\nproperty enable-startup-probes=false",
	} {
		t.Run(title, func(t *testing.T) {
			playStrict(t, strictService+config, maintenanceOn, "idle", forceStop, forceStart, "idle",
				"crm resource ban svc node1", maintenanceOff, "idle")
		})
	}
}

// This test checks that a service does not run twice after a manual restart. While the service's node is in
// maintenance, an administrator restarts the service by hand with a new parameter. The service is banned from that
// node, so it moves when the maintenance ends.
func TestForcedRestartInNodeMaintenanceDoesNotDuplicateService(t *testing.T) {
	playStrict(t, strictService+"\nlocation home svc 100: node1", "crm node maintenance node1", "idle",
		"crm resource ban svc node1", forceStop, "crm_resource -r svc -p mark -v b", forceStart, "idle", "crm node ready node1", "idle")
}
