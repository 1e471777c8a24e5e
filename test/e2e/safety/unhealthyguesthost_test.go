// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a container with allow-unhealthy-nodes=true keeps running when the health of its host turns
// red. In the control case, the setting is a resource default, so that the guest's connection has it too.
func TestGuestThatAllowsUnhealthyNodesKeepsRunning(t *testing.T) {
	const (
		config = tracedGuest + tracedService + "location far svc 200: g\nproperty node-health-strategy=migrate-on-red"
		script = "|idle|crm_attribute -N node3 -l reboot -n #health-disk -v red|idle|never stop"
	)
	runWalkCases(t, map[string]string{
		"control":   config + "|load rsc_defaults allow-unhealthy-nodes=true" + script,
		"container": config + "|crm resource meta vm set allow-unhealthy-nodes true" + script,
	})
}
