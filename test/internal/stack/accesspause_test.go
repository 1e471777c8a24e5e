// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a node that knows that it is cut off is not unfenced under its old resource. The node is
// isolated and cut off, and keeps its resource because of no-quorum-policy=freeze. Its peers recover the resource, and
// then restart and lose the record of the fencing. The node learns from the fence device that it is cut off, but
// records the answer less than a second before it meets its peers. The merge discards that record, and the next check
// of the node's disk access is not due yet. The control scenarios lack the daemon failure that causes the early check.
func TestCutOffNodeIsNotUnfencedIfItJoinsBetweenAccessChecks(t *testing.T) {
	tests := []struct{ name, text, trigger string }{
		{
			name: "messagingd returns in maintenance mode",
			text: `cluster nodes=3 no-quorum-policy=freeze
device kind=fabric
resource name=disk prefer=node2
partition node=node2 for=60s
maintenance for=2m via=node1 after=10s
power-off node=node1,node3 for=5s after=1s`,
			trigger: "\nkill node=node2 daemon=messagingd for=2s after=49s",
		},
		{
			name: "crmd returns during the delay of a startup fencing",
			text: `cluster nodes=3 no-quorum-policy=freeze
device kind=fabric delay=15s
resource name=disk prefer=node2
partition node=node2 for=55s
unmanage resource=disk for=2m via=node1 after=22s
power-off node=node1,node3 for=5s after=1s`,
			trigger: "\nkill node=node2 daemon=crmd for=30100ms after=1s",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if _, failure := (variant{text: tt.text}).play(t, 0); failure != nil {
				t.Errorf("control: %v", failure)
			}
			for timing := range 10 {
				if _, failure := (variant{text: tt.text + tt.trigger}).play(t, timing); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}
