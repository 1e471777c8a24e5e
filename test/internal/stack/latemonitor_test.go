// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// delayMonitor adds a start delay to each monitor of the resource "web".
func delayMonitor(root *etree.Element) {
	for _, op := range document.ByID(root, "primitive", "web").FindElements(".//op[@name='monitor']") {
		document.Set(op, "start-delay", "10s")
	}
}

// This test checks that maintenance mode cancels a monitor that is still waiting for its start delay. This must hold
// even if the monitor's history entry reaches the CIB only after maintenance mode has begun. Maintenance mode is turned
// off briefly, so the DC requests the monitor. A daemon on the monitor's node hangs until maintenance mode is on again,
// which delays the history entry. In the control case, no daemon hangs.
func TestMaintenanceCancelsMonitorThatIsRecordedLate(t *testing.T) {
	// Turn probes off, because the DC would otherwise request the monitor only after the hanging node had answered one.
	edit := func(root *etree.Element) {
		delayMonitor(root)
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}
	for _, daemon := range []string{"crmd", "cibd"} {
		t.Run(daemon, func(t *testing.T) {
			scenario := func(fault string) variant {
				return variant{text: "cluster nodes=3\nresource name=web prefer=node3\nmaintenance for=5s after=20s\n" +
					fault + " after=4800ms\nmaintenance for=1m after=1200ms\nwrite after=50s", edit: edit}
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

// This test checks that the DC does not request a monitor with a start delay over and over
// again. The clock of the monitor's node is an hour behind, so the pending monitor looks
// overdue as soon as it is recorded. In the control case, the clock is correct.
func TestSlowClockDoesNotMakeDCRepeatDelayedMonitor(t *testing.T) {
	const clock = "step-clock node=node3 by=-1h\n"
	v := variant{text: "cluster nodes=3\nresource name=web prefer=node3\n" + clock + "crash-service resource=web after=20s", edit: delayMonitor}
	keepsGuarantees(t, v.without(clock), v, func(trace string) string {
		if strings.Count(trace, "Initiating monitor operation web_monitor_10000") > 10 {
			return "the monitor was ordered again and again"
		}
		return ""
	})
}

// This test checks that a monitor with a start delay resumes after maintenance mode, even if
// maintenance mode ends while the monitor is still being canceled. The cancellation is slow
// because the monitor's remote node is briefly disconnected. In the control case, the node
// stays connected.
func TestMonitorWithStartDelayResumesAfterBriefMaintenance(t *testing.T) {
	const outage = "partition node=far,far for=8s after=20s\n"
	v := variant{text: "cluster nodes=3\nremote\nresource name=web prefer=far\n" + outage + "maintenance for=3s", edit: delayMonitor}
	keepsGuarantees(t, v.without(outage), v, nil)
}

// This test checks that the DC does not request the monitors of a promotable clone over and
// over again. The monitors have a start delay, and the clocks of two nodes are an hour behind.
func TestClockSkewDoesNotRepeatDelayedCloneMonitors(t *testing.T) {
	const clocks = "step-clock node=node3 by=-1h\nstep-clock node=node2 by=-1h\n"
	v := variant{
		text: "cluster nodes=3\nresource name=web kind=promotable\nresource name=slow start=40s\n" + clocks +
			"disable resource=slow for=3s after=20s\nmaintenance for=3s after=5s\nkill node=dc daemon=crmd after=60s\nwrite after=60s",
		edit: delayMonitor,
	}
	keepsGuarantees(t, v.without(clocks), v, func(trace string) string {
		if n := strings.Count(trace, "Initiating monitor operation web"); n > 80 {
			return fmt.Sprint("monitors were ordered ", n, " times")
		}
		return ""
	})
}
