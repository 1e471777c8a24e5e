// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// expectNoFencing runs a scenario in which no fault justifies a fencing. The G3 check would accept one, because it
// counts a fault of the connection's holder as a cause to fence the remote node.
func expectNoFencing(t *testing.T, text string, timing int) {
	t.Helper()
	trace, failure := variant{text: text}.play(t, timing)
	if failure != nil {
		t.Errorf("timing %d: %v", timing, failure)
	}
	if strings.Contains(trace, "goes down: it was fenced") {
		t.Errorf("timing %d: a machine was fenced", timing)
	}
}

// The holder empties and disconnects a remote node while the cluster nodes cannot reach each other. The merge must
// not bring back the node's earlier state.
func TestRemoteNodeEmptiedDuringAnOutageIsNotFenced(t *testing.T) {
	const (
		cluster = "cluster nodes=3\nremote\nresource name=web prefer=far stop=3s\nwrite\n"
		outage  = "partition node=node1 for=15s after=1s\npartition node=node2 for=15s after=0s\n"
	)
	for name, steps := range map[string]string{
		"the connection is disabled":            "connection do=disable\n" + outage,
		"the node shuts down before the outage": "shutdown node=far for=100s\n" + outage,
		"the node shuts down during the outage": "write\n" + outage + "shutdown node=far for=100s after=10s\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for timing := range 8 { // The timing decides which status section wins the merge.
				expectNoFencing(t, cluster+steps+"write after=120s", timing)
			}
		})
	}
}

// The reload of a connection changes nothing, so its interruption says nothing about the remote node.
func TestInterruptedReloadOfAConnectionFencesNoNode(t *testing.T) {
	for _, after := range []string{"10ms", "15ms", "20ms"} {
		expectNoFencing(t, `cluster nodes=3
remote reconnect=60s
resource name=web prefer=far
connection do=set
kill daemon=lrmd node=host:far after=`+after, 1)
	}
}

// The remote daemon is stopped during an outage, and is back long before the maintenance of the holder ends.
func TestRemoteNodeThatLeavesInMaintenanceDuringAnOutageIsNotFenced(t *testing.T) {
	for timing := range 8 {
		expectNoFencing(t, `cluster nodes=3
remote
resource name=web prefer=far
write
unmanage node=host:far for=300s
write
partition node=node1 for=15s after=1s
partition node=node2 for=15s after=0s
shutdown node=far for=100s after=5s`, timing)
	}
}

// Node1 is cut off while it tries to reach the remote node. It must not displace the node that connects in its place.
func TestIsolatedNodeDoesNotGetARemoteNodeFenced(t *testing.T) {
	for _, split := range []string{"3s", "5s", "60s"} {
		for timing := range 8 {
			trace, failure := variant{text: `cluster nodes=3 fence-time=8s
remote
resource name=web prefer=far
write
shutdown node=far for=3s
partition node=node1 after=1s for=` + split}.play(t, timing)
			if isFenced := strings.Contains(trace, "far   goes down: it was fenced"); isFenced || failure != nil {
				t.Errorf("split of %s, timing %d: far was fenced: %t; failure: %v", split, timing, isFenced, failure)
			}
		}
	}
}
