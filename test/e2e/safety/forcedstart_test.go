// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	forceStop  = "crm_resource -r svc --force-stop --force"
	forceStart = "crm_resource -r svc --force-start --force"
)

// The administrator restarts the service by hand on its own node, where probes are turned off. The service is due to
// move when the maintenance ends.
func TestForcedRestartWithoutProbesKeepsOneCopy(t *testing.T) {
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

// The administrator restarts one instance by hand while its node is in maintenance.
func TestForcedRestartOnNodeInMaintenanceKeepsOneCopy(t *testing.T) {
	playStrict(t, strictService+"\nlocation home svc 100: node1", "crm node maintenance node1", "idle",
		"crm resource ban svc node1", forceStop, "crm_resource -r svc -p mark -v b", forceStart, "idle", "crm node ready node1", "idle")
}
