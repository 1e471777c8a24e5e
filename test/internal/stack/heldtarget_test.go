// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// expectNoneAfterRejoin lets a node lose power and rejoin while its fence agent hangs. It then takes one more step, and
// checks that none of the events follows. In the control, the agent has timed out before that step.
func expectNoneAfterRejoin(t *testing.T, v variant, node, step string, events ...string) {
	t.Helper()
	for name, delay := range map[string]string{"control": "90s", "scenario": "30s"} {
		t.Run(name, func(t *testing.T) {
			text := v.text + "write\nbreak-device how=hangs for=30s\npower-off node=" + node + " for=10s\n" + step + " for=300s after=" + delay
			_, trace := variant{text: text, edit: v.edit}.playFor(t, 4*time.Minute)
			_, later, found := strings.Cut(trace, "STEP "+step)
			if !found {
				t.Fatal("the last step was not taken")
			}
			for _, event := range events {
				if strings.Contains(later, event) {
					t.Errorf("the trace shows %q:\n%s", event, stepsAndActions(trace))
				}
			}
		})
	}
}

// Only node1 and node3 may connect the remote node. Node1 holds the connection and is lost while the fence agent of
// node3 is still running. The remote node is healthy, so it must be reconnected from node3 instead of being fenced.
func TestRemoteNodeIsNotFencedWhileItsNextHolderAwaitsAFenceAgent(t *testing.T) {
	v := variant{text: "cluster nodes=3\nremote\nresource name=web prefer=far\n", edit: func(root *etree.Element) {
		constraints := root.FindElement("//constraints")
		document.Add(constraints, "rsc_location", "id", "far-not-on-node2", "rsc", "far", "node", "node2", "score", "-INFINITY")
		document.Add(constraints, "rsc_location", "id", "far-on-node1", "rsc", "far", "node", "node1", "score", "100")
	}}
	expectNoneAfterRejoin(t, v, "node3", "power-off node=node1", "the fence agent starts: reboot far")
}

// Node1 is emptied while the fence agent of the only other node is still running. The virtual machine must wait for its
// live migration instead of being shut down and booted again.
func TestMachineMigratesLiveAfterItsTargetHasAwaitedAFenceAgent(t *testing.T) {
	for _, verb := range []string{"standby", "shutdown"} {
		t.Run(verb, func(t *testing.T) {
			v := variant{text: "cluster nodes=2\nresource name=vm kind=vm prefer=node1\n"}
			expectNoneAfterRejoin(t, v, "node2", verb+" node=node1", "agent: start of vm begins")
		})
	}
}

// Node1 holds a remote connection, and is put in standby while the fence agent of the only other cluster node is still
// running. The service on the remote node must keep running until the connection can move.
func TestRemoteServiceKeepsRunningWhileNextHolderAwaitsAFenceAgent(t *testing.T) {
	v := variant{text: "cluster nodes=2\nremote\nresource name=web prefer=far\n"}
	expectNoneAfterRejoin(t, v, "node2", "standby node=node1", "agent: stop of web begins")
}
