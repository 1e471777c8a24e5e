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
