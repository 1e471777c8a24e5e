// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// expectNoFencing runs a scenario and fails the test if any machine is fenced. The G3 checker is not strict enough
// for this purpose. If the cluster node that holds a remote connection has a fault, the checker accepts that fault
// as a reason to fence the remote node.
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

// This test checks that a remote node is not fenced after it was cleanly disconnected during a network split.
// While the cluster nodes cannot reach each other, the cluster node that holds the connection stops the remote
// node's resources and closes the connection. When the partitions merge, the CIB must not revert to the state that
// the remote node had before the disconnection.
func TestRemoteNodeDisconnectsCleanlyDuringNetworkSplit(t *testing.T) {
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
			// Try several timing seeds, because the timing decides which partition's status section survives the merge.
			for timing := range 8 {
				expectNoFencing(t, cluster+steps+"write after=120s", timing)
			}
		})
	}
}

// This test checks that no node is fenced if the executor dies while it is reloading a remote connection. The
// reload has no effect on the remote node, so an interrupted reload is not a sign that the remote node has failed.
func TestInterruptedReloadOfConnectionCausesNoFencing(t *testing.T) {
	for _, after := range []string{"10ms", "15ms", "20ms"} {
		expectNoFencing(t, `cluster nodes=3
remote reconnect=60s
resource name=web prefer=far
connection do=set
kill daemon=lrmd node=host:far after=`+after, 1)
	}
}

// This test checks that a remote node is not fenced if its daemon is stopped during a network split between the cluster
// nodes. The cluster node that holds the connection is in maintenance throughout. The remote daemon starts again, and
// the maintenance ends much later.
func TestRemoteNodeIsNotFencedIfItsDaemonStopsDuringNetworkSplit(t *testing.T) {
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

// This test checks that an isolated cluster node does not cause the fencing of a remote node. Node1 is cut off
// from the other cluster nodes while it is trying to connect to the remote node. Another cluster node then
// connects instead, and node1 must not take the connection away from that node.
func TestIsolatedNodeDoesNotCauseRemoteNodeFencing(t *testing.T) {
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
