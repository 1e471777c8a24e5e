// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a DC with a possibly outdated CIB waits for a current copy. Node3 is down when an
// administrator disables the resource "db", so node3's CIB is outdated. Node3 later forms a quorum with node2,
// whose cibd is down for a while. Node3 must not start any resource or fence any node until node2's cibd is back.
func TestDCWaitsForCurrentCIB(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=3 boot-time=2s start-spread=3s
resource name=db prefer=node1
shutdown node=node3 for=3m
disable resource=db for=30m via=node1 after=1m
shutdown node=node1 for=30m after=30s
power-off node=node2 for=20s after=30s
kill node=node2 daemon=cibd for=150s after=20001ms`}.play(t, 0)
	if failure != nil {
		t.Fatal(failure)
	}
	_, trace, _ = strings.Cut(trace, "STEP kill")
	outage, later, _ := strings.Cut(trace, "node2 cibd starts")
	for _, action := range []string{"Initiating start", "Requesting fencing"} {
		if strings.Contains(outage, action) {
			t.Errorf("the log has %q while the CIB is outdated", action)
		}
	}
	if !strings.Contains(outage, `cib-outdated of node3 = "true"`) || !strings.Contains(later, `cib-outdated of node3 = ""`) {
		t.Error("the status does not show when the wait begins and ends")
	}
}

// This test checks that a DC recovers resources after a long wait for a current CIB. Node3 is the DC, and waits
// for node2's cibd for longer than a recovery is normally allowed to take. The status must show the wait, and
// node3 must start the resource "db" once node2's cibd is back.
func TestDCRecoversResourceAfterLongWaitForCIB(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=3 boot-time=2s start-spread=3s
resource name=db prefer=node1
shutdown node=node3 for=3m
shutdown node=node1 for=30m after=90s
power-off node=node2 for=20s after=30s
kill node=node2 daemon=cibd for=10m after=20001ms`}.play(t, 0)
	if failure != nil {
		t.Fatal(failure)
	}
	_, trace, _ = strings.Cut(trace, "STEP kill")
	outage, later, _ := strings.Cut(trace, "node2 cibd starts")
	if !strings.Contains(outage, `cib-outdated of node3 = "true"`) || strings.Contains(outage, "Initiating start") {
		t.Error("the DC does not wait for the missing cibd")
	}
	if !strings.Contains(later, "Initiating start operation db_start_0") {
		t.Error("db does not start after the wait")
	}
}

// This test checks that recovery does not wait for a majority of the CIB daemons in a cluster that can run without
// a majority of its nodes. The test covers a two-node cluster and a cluster with no-quorum-policy=ignore.
func TestCIBDaemonOutageDoesNotBlockRecovery(t *testing.T) {
	for _, cluster := range []string{"nodes=2", "nodes=3 no-quorum-policy=ignore"} {
		_, failure := variant{text: "cluster " + cluster + `
resource name=db prefer=node1
kill node=node1 daemon=cibd for=10m
kill node=node3 daemon=cibd for=10m after=1ms
kill node=node2 daemon=cibd after=1ms`}.play(t, 0)
		if failure != nil {
			t.Errorf("%s: %v", cluster, failure)
		}
	}
}

// This test checks that the guarantees hold with watchdog fencing if a node joins with an empty CIB. The node's
// controller dies before it has armed the watchdog.
func TestWatchdogFencingIsSafeIfNodeJoinsWithEmptyCIB(t *testing.T) {
	v := variant{text: loadScenario(t, "controller-dies-before-it-arms-the-watchdog").String()}
	for timing := 1; timing <= 12; timing++ {
		if _, failure := v.play(t, timing); failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
	}
}
