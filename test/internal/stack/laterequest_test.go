// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks a fencing request that arrives while an earlier fencing of the same node is in progress. If the node
// has already booted again, the new request must not reuse the earlier fencing's result. Node3 is cut off from the
// network, and the cluster reboots it through two power strips. Node3 boots as soon as the first strip is on again. An
// administrator then requests another reboot of node3. In the "fault" case, this request arrives while the second strip
// is being switched on. In the "control" case, the request arrives later. The cluster must switch node3 off again
// before it reports success for the request.
func TestNodeIsFencedAgainIfRequestArrivesWhileItPowersOn(t *testing.T) {
	for name, wait := range map[string]string{"control": "110s", "fault": "85s"} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 boot-time=2s
device kind=strips time=25s
resource name=web prefer=node3
partition node=node3 for=120s
fence node=node3 via=node1 after=` + wait)
			if err != nil {
				t.Fatal(err)
			}
			if failure := Run(s, nil); failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks that a delayed fencing request does not reboot a node that has already restarted. The target of
// the request is the DC, which loses power just as a client sends the request. The client receives the answer that
// the target has restarted. However, the request is still in transit, and reaches the target after the target has
// booted again. The target must not execute the request.
func TestRestartedDCIgnoresDelayedFencingRequest(t *testing.T) {
	s, err := Parse(`cluster nodes=2 timing=486
device kind=reservation level=1 time=2s
device kind=switch level=2
resource name=disk group=g
resource name=app group=g prefer=node2
clear-history
shutdown node=node2 for=1m after=300ms
fail-action resource=disk action=stop how=error healed=yes
partition node=node2 for=500ms after=20ms
power-off node=host:disk for=500ms after=20ms
fence node=host:disk via=node2 after=0s`)
	if err != nil {
		t.Fatal(err)
	}
	if failure := Run(s, nil); failure != nil {
		t.Error(failure)
	}
}
