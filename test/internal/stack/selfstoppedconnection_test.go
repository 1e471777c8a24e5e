// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a remote node's resources are stopped when the node shuts down. Just before the shutdown, the
// cluster node that held the connection has stopped the connection on its own, without a DC. Fencing is disabled. In
// the control case, the remote node shuts down after another cluster node has taken over the connection.
func TestRemoteNodeIsEmptiedAfterHolderStopsConnectionWithoutDC(t *testing.T) {
	for _, fault := range []string{"kill daemon=messagingd", "partition"} {
		v := variant{edit: tieConnectionToAddress, text: `cluster fencing=none
remote
resource name=ip start=8s stop=2s
resource name=web prefer=far
` + fault + ` node=host:far for=90s
shutdown node=far for=100s after=2s`}
		control := variant{edit: v.edit, text: strings.Replace(v.text, "after=2s", "after=30s", 1)}
		t.Run(fault, func(t *testing.T) {
			keepsGuarantees(t, control, v, func(trace string) string {
				before, _, _ := strings.Cut(trace, "far   the stack has stopped")
				if !strings.Contains(before, "far   agent: stop of web begins") {
					return "the remote daemon has exited without stopping web"
				}
				return ""
			})
		})
	}
}
