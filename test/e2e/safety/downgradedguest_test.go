// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that an upgrade does not disturb a guest node whose container was replaced under an older
// release. The cluster first runs the current build, which records that the resource "vm" is the container of the
// guest node node4. The cluster is then downgraded. An administrator stops "vm" and makes the resource "vm2" the
// container of node4. The service runs on node4 again. Finally, the cluster is upgraded in maintenance mode, as
// the manual describes. The service must keep running, and must not start a second time. In the control case, the
// container is replaced before the downgrade.
func TestUpgradeDoesNotDisturbGuestWhoseContainerWasReplaced(t *testing.T) {
	const (
		setUp    = "load primitive vm" + guestOfNode4Agent + " | location c vm 100: node1" + prefersNode4 + "runs a-node4;"
		rollBack = "old 3; old 2; old 1; runs a-node4;"
		replace  = "crm resource stop vm; crm_resource -r vm --meta -d remote-node; load primitive vm2" + guestOfNode4Agent +
			" | location c2 vm2 100: node2; runs a-node4;"
		upgrade = "crm_attribute -n maintenance-mode -v true; new 1; new 2; new 3; crm_mon -1r;" +
			"crm_attribute -n maintenance-mode -D; pause 4; crm_mon -1r; runs a-node4; never FENCE"
	)
	for title, steps := range map[string]string{
		"control":                     setUp + replace + rollBack + upgrade,
		"replaced after the rollback": setUp + rollBack + replace + upgrade,
	} {
		t.Run(title, func(t *testing.T) { runMixedSteps(t, "nnnn", steps) })
	}
}

// This test is like TestUpgradeDoesNotDisturbGuestWhoseContainerWasReplaced, but the guest has an explicit connection
// resource, whose meta-attribute "container" names the container.
func TestUpgradeDoesNotDisturbRemoteConnectionWhoseContainerWasReplaced(t *testing.T) {
	const (
		setUp = "load primitive vm AGENT | REMOTE meta container=vm | location c vm 100: node1" + prefersNode4 +
			"runs a-node4;"
		rollBack      = "old 3; old 2; old 1; runs a-node4;"
		replace       = "crm resource stop vm;" + explicitOnNode2 + "runs a-node4;"
		inMaintenance = "crm_attribute -n maintenance-mode -v true; new 1; new 2; new 3;" +
			"crm_attribute -n maintenance-mode -D; pause 4; crm_mon -1r; never FENCE"
		withFreeze = "crm_attribute -n no-quorum-policy -v freeze; new 1; pause 4; crm_mon -1r; never FENCE"
	)
	for title, upgrade := range map[string]string{"maintenance": inMaintenance, "freeze": withFreeze} {
		t.Run(title+" control", func(t *testing.T) { runMixedSteps(t, "nnnn", setUp+replace+rollBack+upgrade) })
		t.Run(title, func(t *testing.T) { runMixedSteps(t, "nnnn", setUp+rollBack+replace+upgrade) })
	}
	t.Run("an upgraded DC probes the holder", func(t *testing.T) {
		runMixedSteps(t, "nnnn", setUp+rollBack+replace+strings.Replace(inMaintenance, "new 2; new 3;", "new 3; pause 3; stop 2; pause 3; new 2;", 1))
	})
}
