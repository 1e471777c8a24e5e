// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a fencing request is not satisfied by an earlier fencing if the target has already booted
// again. The cluster reboots the partitioned node3 through two power strips, and node3 boots as soon as the first
// strip is on again. An administrator then requests another reboot of node3. In the "fault" case, the request
// arrives while the second strip is being switched on. In the "control" case, the request arrives later. The
// request may succeed only if the running machine is switched off again.
func TestFencingRequestWhilePowerIsBeingRestored(t *testing.T) {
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

// This test checks that a delayed fencing request does not reboot a DC that has already restarted. A client
// requests a reboot of the DC just as the DC loses power. The client is told that the target has restarted. The
// request itself reaches the DC only after the DC has booted again, and the DC must not execute it.
func TestDelayedFencingRequestDoesNotResetRebootedDC(t *testing.T) {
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
