// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// withClusterOption returns an edit that adds a cluster option to the initial configuration.
func withClusterOption(name, value string) func(*world) {
	return func(w *world) {
		set := document.ByID(w.nodes[0].disk.stored, "cluster_property_set", "cib-bootstrap-options")
		document.Add(set, "nvpair", "id", "option-"+name, "name", name, "value", value)
	}
}

// playWithoutWatchdogReset runs a scenario for five minutes, and fails the test if a watchdog resets a machine. The
// checkers alone would accept such a reset, because they treat every loss of quorum as a valid cause.
func playWithoutWatchdogReset(t *testing.T, text string, edits ...func(*world)) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	for _, edit := range edits {
		edit(w)
	}
	w.begin()
	for w.failure == nil && !w.finished && w.now < 5*time.Minute {
		w.advance()
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
	for line := range strings.Lines(trace.String()) {
		if strings.Contains(line, "goes down: its watchdog expired") {
			t.Errorf("an idle, healthy node was reset: %s", strings.TrimSpace(line))
		}
	}
}

// This test checks that stopping a partly started cluster resets no node if some probes are turned off. Two of three
// nodes start, and the administrator stops both before the DC has been idle. No resource runs, and no probe is due.
func TestStoppingClusterWithoutProbesResetsNoNode(t *testing.T) {
	noDiscovery := func(w *world) {
		for _, node := range []string{"node1", "node2"} {
			document.Add(document.Section(w.nodes[0].disk.stored, "constraints"), "rsc_location", "id", "db-not-on-"+node,
				"rsc", "db", "node", node, "score", "-INFINITY", "resource-discovery", "never")
		}
	}
	for name, edit := range map[string]func(*world){
		"control with probes":   func(*world) {},
		"resource-discovery":    noDiscovery,
		"enable-startup-probes": withClusterOption("enable-startup-probes", "false"),
	} {
		t.Run(name, func(t *testing.T) {
			playWithoutWatchdogReset(t, `cluster nodes=3 fencing=watchdog
resource name=db
disable resource=db healed=yes
power-off node=all for=20m after=10s
power-off node=node1,node2 for=2s after=1ms
shutdown node=node1,node2 for=20m after=14s`, edit)
		})
	}
}

// This test checks that stopping a partly started cluster does not reset the node that joined last. Node1 and node2 of
// five nodes have been probed without quorum. Node3 brings quorum, and all three are stopped during its probe.
func TestStoppingClusterDuringProbeResetsNoNode(t *testing.T) {
	for name, after := range map[string]string{"control after the probe": "90s", "during the probe": "62s"} {
		t.Run(name, func(t *testing.T) {
			playWithoutWatchdogReset(t, `cluster nodes=5 fencing=watchdog
resource name=db monitor=10s
disable resource=db healed=yes
power-off node=all for=20m after=10s
power-off node=node1,node2 for=1s after=1ms
power-off node=node3 for=60s after=1ms
shutdown node=node1,node2,node3 for=20m after=`+after)
		})
	}
}

// This test checks that a clean shutdown soon after a maintenance does not reset the remaining idle node. Node3 was
// fenced long ago. The administrator requests probes, ends the maintenance, and stops node1 before the DC is idle.
func TestShutdownAfterMaintenanceDoesNotResetIdleNode(t *testing.T) {
	for _, c := range []struct{ name, absence, after string }{
		{"control with a stopped third node", "shutdown", "2s"},
		{"control with a shutdown after the probes", "power-off", "20s"},
		{"fenced third node", "power-off", "2s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			playWithoutWatchdogReset(t, `cluster nodes=3 fencing=watchdog timing=22
resource name=db prefer=node1 monitor=5s
disable resource=db healed=yes
`+c.absence+` node=node3 for=20m after=15s
maintenance for=21s after=40s
refresh after=20s
shutdown node=node1 for=20m after=`+c.after)
		})
	}
}

// This test checks that a node does not count as probed while only some instances of a unique clone have a result. The
// init system of node3 starts the instance db:1, and node3 is cut off after the probe of db:0.
func TestWatchdogResetsMemberWithUnprobedCloneInstance(t *testing.T) {
	for name, after := range map[string]string{
		"control before both probes": "3s", "control after both probes": "45s", "between the probes": "20s",
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 fencing=watchdog node-action-limit=1
resource name=db kind=unique monitor=18s stop=3s
power-off node=all for=2s healed=yes
write after=2100ms
partition node=node3 for=2m after=` + after)
			if err != nil {
				t.Fatal(err)
			}
			w := newWorld(s, nil)
			w.begin()
			m, started := w.machine("node3"), false
			for ; w.failure == nil && !w.finished && w.now < 5*time.Minute; w.advance() {
				if !started && m.boots == 2 {
					started = true
					m.services["db:1"] = &service{
						name: "db:1", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now,
					}
				}
			}
			if !started || w.failure != nil {
				t.Errorf("the instance was started: %t; failure: %v", started, w.failure)
			}
		})
	}
}

// This test checks that watchdog fencing does not spare a member that has not been probed for a new resource. The
// service "db" already runs on node3 when the administrator adds it to the configuration. Node3 is cut off during
// the probe.
func TestWatchdogResetsMemberThatHasNotProbedNewResource(t *testing.T) {
	for _, c := range []struct{ name, fencing, after string }{
		{"control with a power switch", "device", "3s"},
		{"control with a partition after the probe", "watchdog", "30s"},
		{"partition during the probe", "watchdog", "3s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP write", `cluster nodes=3 fencing=`+c.fencing+`
resource name=db prefer=node1 monitor=18s stop=3s
delete resource=db for=60s healed=yes
write after=59s
partition node=node3 for=2m after=`+c.after)
		})
	}
}

// This test checks that a restart of the controller does not cancel a pending reset. As in
// TestIdleNodeIsNotFalselyFencedAfterFencingEndedQuorum, a fencing ends the quorum while db is unmanaged and runs on
// node3. The controller of node3 then restarts before the watchdog has fired.
func TestRestartedControllerRemembersFencedRival(t *testing.T) {
	for name, fault := range map[string]string{"control": "write", "controller restarts": "kill node=node3 daemon=crmd"} {
		t.Run(name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP shutdown node=node1", `cluster nodes=3 boot-time=40s
resource name=db prefer=node1
disable resource=db for=20s healed=yes
unmanage resource=db for=3m after=5s
shutdown node=node1 for=50s after=20s
fence node=node2 after=10s
`+fault+` after=4s
partition node=node3 for=10m after=26s
break-device for=10m after=1ms`, withClusterOption("stonith-watchdog-timeout", "10s"))
		})
	}
}
