// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that maintenance mode cancels a monitor that is waiting for its start delay, even if the monitor is recorded
// only after the maintenance has begun. The monitor is ordered between two periods of maintenance, while a daemon of its node
// hangs. In the control case, no daemon hangs.
func TestMaintenanceCancelsMonitorThatIsRecordedLate(t *testing.T) {
	delayMonitor := func(root *etree.Element) {
		document.Set(document.ByID(root, "primitive", "web").FindElement(".//op[@name='monitor']"), "start-delay", "10s")
	}
	for _, daemon := range []string{"crmd", "cibd"} {
		t.Run(daemon, func(t *testing.T) {
			scenario := func(fault string) variant {
				return variant{text: "cluster nodes=3\nresource name=web prefer=node3\nmaintenance for=5s after=20s\n" +
					fault + " after=4800ms\nmaintenance for=1m after=1200ms\nwrite after=50s", edit: delayMonitor}
			}
			keepsGuarantees(t, scenario("write"), scenario("hang node=node3 daemon="+daemon+" for=2s"), func(trace string) string {
				during := trace[strings.LastIndex(trace, "STEP maintenance"):strings.LastIndex(trace, "STEP write")]
				if strings.Contains(during, "Result of monitor operation for web") {
					return "web was monitored during the maintenance"
				}
				return ""
			})
		})
	}
}
