// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// expectOneTermination runs a scenario, and checks that the named machine goes down exactly once. The checker
// itself fails the run if a machine with the attribute "terminate" never goes down.
func expectOneTermination(t *testing.T, machine, text string) {
	t.Helper()
	t.Parallel()
	for timing := range 2 {
		trace, failure := variant{text: text + "\nwrite after=120s\n"}.play(t, timing)
		if failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
		downs := 0
		for line := range strings.Lines(trace) {
			if strings.Contains(strings.Join(strings.Fields(line), " "), " "+machine+" goes down") {
				downs++
			}
		}
		if downs != 1 {
			t.Errorf("timing %d: %s went down %d times, want once", timing, machine, downs)
		}
	}
}

// This test checks that setting the attribute "terminate" causes the fencing of a remote node. The fence device is
// delayed or failing, and the node's connection closes in the meantime.
func TestTerminateAttributeFencesRemoteNodeEvenIfConnectionCloses(t *testing.T) {
	for device, deviceLines := range map[string]string{
		"failing": "write\nbreak-device for=60s\n",
		"delayed": "device kind=switch delay=60s\nwrite\n",
	} {
		for load, host := range map[string]string{"idle": "node3", "busy": "far"} {
			for name, steps := range map[string]string{
				"nothing happens":        "",
				"connection is disabled": "connection do=disable after=3s",
				"connection restarts":    "connection do=disable for=5s after=3s",
				"holder shuts down":      "shutdown node=host:far for=30s after=3s",
				"holder loses quorum":    "partition node=host:far for=10s after=1s",
				"daemon stops":           "shutdown node=far for=10s after=1s",
				"short outage":           "partition node=far for=5s after=1s\ncleanup after=32s",
				"outage and cleanup":     "partition node=far for=30s after=1s\ncleanup after=32s",
				"outage and reconnect":   "partition node=far for=30s after=1s",
			} {
				t.Run(device+"/"+load+"/"+name, func(t *testing.T) {
					expectOneTermination(t, "far", "cluster nodes=3\nremote reconnect=10s\nresource name=web prefer="+host+"\n"+
						deviceLines+"terminate node=far after=1s\n"+steps)
				})
			}
		}
	}
}

// This test checks that the attribute "terminate" restarts a guest exactly once.
func TestTerminateAttributeRestartsGuestOnce(t *testing.T) {
	for load, host := range map[string]string{"idle": "node3", "busy": "inner"} {
		for name, steps := range map[string]string{
			"nothing happens": "",
			"the DC restarts": "kill node=dc daemon=crmd after=10ms",
			"a write follows": "write after=10ms",
		} {
			t.Run(load+"/"+name, func(t *testing.T) {
				expectOneTermination(t, "inner", "cluster nodes=3\nresource name=box guest=inner prefer=node2 stop=3s\n"+
					"resource name=web prefer="+host+"\nwrite\nterminate node=inner after=1s\n"+steps)
			})
		}
	}
}

// This test checks that the attribute "terminate" gets a cluster node fenced exactly once.
func TestTerminateAttributeFencesClusterNodeOnce(t *testing.T) {
	for name, steps := range map[string]string{
		"nothing happens":     "",
		"it is cut off":       "partition node=node2 for=10s after=1s",
		"the network is down": "partition node=node1 for=15s after=1s\npartition node=node2 for=15s after=0s",
		"its crmd restarts":   "kill node=node2 daemon=crmd after=1s",
		"its cibd restarts":   "kill node=node2 daemon=cibd after=1s",
		"its stack restarts":  "shutdown node=node2 for=5s after=1s",
		"the DC restarts":     "kill node=dc daemon=crmd after=1s",
	} {
		t.Run(name, func(t *testing.T) {
			expectOneTermination(t, "node2", "cluster nodes=3\nresource name=web prefer=node2\nwrite\nbreak-device for=40s\n"+
				"terminate node=node2 after=1s\n"+steps)
		})
	}
}

// This test checks that the DC changes the attribute terminate=true of a lost node to "pending". The change is needed
// because a node with an older release might become the DC later. If such a release sees "true" on a lost node, it
// assumes that the node has already been fenced.
func TestDCMarksTerminateRequestAsPending(t *testing.T) {
	const text = "cluster nodes=3\nwrite\nbreak-device for=40s\nterminate node=node2 after=1s\npartition node=node2 for=20s after=1s"
	isPending := false
	_, failure := playObserved(t, text, func(*world) {}, func(w *world) {
		if m := w.nodes[0]; m.isHealthy() && m.cib.core.Root() != nil && !isPending {
			isPending = document.Get(document.ByID(m.cib.core.Root(), "nvpair", "status-2-terminate"), "value") == "pending"
		}
	})
	if failure != nil || !isPending {
		t.Errorf("the request became pending: %v; failure: %v", isPending, failure)
	}
}
