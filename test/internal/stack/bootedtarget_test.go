// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a client can reboot a node whose controller starts during the fencing. The node has two power
// strips, and has booted before the request. Its controller starts while the fencing is waiting for the second strip's
// delay. The cluster must not cancel the fencing at that point, because the first strip would stay off.
func TestClientRebootsNodeThatBootedBeforeTheRequest(t *testing.T) {
	const lateController = "\nkill daemon=crmd node=node2 for=10s after=2001ms"
	v := variant{text: `cluster nodes=2 boot-time=5s
device kind=strips time=1s delay=10s
resource name=web prefer=node1
shutdown node=node2 for=500s
power-off node=node2 for=2s` + lateController + `
fence node=node2 via=node1 after=4s`}
	keepsGuarantees(t, v.without(lateController), v, func(trace string) string {
		if !strings.Contains(trace, "node2 strips-a is on") {
			return "the first outlet of node2 stays off"
		}
		return ""
	})
}
