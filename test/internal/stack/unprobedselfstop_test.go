// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a remote node is emptied if it shuts down after its holder has stopped an unprobed connection
// without a DC. The holder loses quorum just after a restart of its executor. Fencing is disabled. In the control case,
// the connection has been probed again before the holder loses quorum.
func TestRemoteNodeIsEmptiedAfterHolderStopsUnprobedConnection(t *testing.T) {
	v := variant{edit: tieConnectionToAddress, text: `cluster fencing=none
remote
resource name=ip start=8s stop=2s prefer=node2
resource name=web prefer=far
restart-lrmd node=node2
partition node=node2 for=300s after=20ms
shutdown node=far for=400s after=2s`}
	control := variant{edit: v.edit, text: strings.Replace(v.text, "after=20ms", "after=10s", 1)}
	keepsGuarantees(t, control, v, func(trace string) string {
		before, _, _ := strings.Cut(trace, "far   the stack has stopped")
		if !strings.Contains(before, "far   agent: stop of web begins") {
			return "the remote daemon has exited without stopping web:" +
				linesAfterFirstStep("the stack has stopped", "agent: start of web", "agent: stop of web", "boot", "power")(trace)
		}
		return ""
	})
}
