// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// A partitioned node is rebooted through two power strips, and boots as soon as the first strip is on again. An
// administrator asks for a reboot while the second strip is being switched on (fault), or afterward (control). The
// request must not succeed unless the running machine is switched off.
func TestRequestWhilePowerIsRestoredAppliesToNewBoot(t *testing.T) {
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

// A client asks for a reboot of the DC just as the DC loses power. The request is delivered only to the DC's next boot,
// while the client is told that the target has restarted. The DC must not execute the request either.
func TestDelayedRequestSparesNewBootOfDC(t *testing.T) {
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
