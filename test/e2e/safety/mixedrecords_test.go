// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// In the tests in this file, node1 runs this build and is the first node to connect to node4. Node1 therefore
// records the address, kind and container of node4. Node2 then takes over the connection.

const (
	prefersNode4      = " | primitive a AGENT | location l a 100: node4;"
	remoteOnNode1     = "load REMOTE | location c node4 100: node1" + prefersNode4
	readdressOnNode2  = "load location c node4 100: node2; new 5; crm_resource -r node4 -p server -v 127.0.0.15; runs a-node5;"
	explicitOnNode2   = "load primitive vm2 AGENT | location c2 vm2 100: node2 | REMOTE meta container=vm2 target-role=Started;"
	guestOfNode4Agent = " AGENT meta remote-node=node4 remote-addr=127.0.0.14"
)

func inLayouts(t *testing.T, steps string, layouts ...string) {
	t.Parallel()
	for _, layout := range layouts {
		t.Run(layout, func(t *testing.T) { runMixedSteps(t, layout, steps) })
	}
}

func TestRemoteAddressCanBeChangedBackWithMixedReleases(t *testing.T) {
	inLayouts(t, remoteOnNode1+readdressOnNode2+"crm_resource -r node4 -p server -v 127.0.0.14; runs a-node4", "nono", "nnnn")
}

func TestNewRemoteAddressIsUsedAfterUpgradeWithColdStart(t *testing.T) {
	inLayouts(t, remoteOnNode1+readdressOnNode2+"crm resource stop node4; stop 3 &; stop 2 &; "+
		"crm resource start node4 &; stop 1 &; new 1 &; new 2 &; new 3; runs a-node5; never FENCE", "nono", "nnnn")
}

// This test checks that a guest node is not affected when its former container fails. An administrator changes the
// guest's container from vm to vm2. The resource vm keeps running as an ordinary resource, and later crashes.
func TestGuestSurvivesFailureOfItsFormerContainer(t *testing.T) {
	inLayouts(t, "load primitive vm AGENT meta migration-threshold=1 | REMOTE meta container=vm | location c vm 100: node1"+
		prefersNode4+"crm resource stop node4; load location c vm -inf: node1 | location c3 vm -inf: node3;"+
		"load location c4 vm -inf: node4;"+explicitOnNode2+
		"runs a-node4; crash vm-node2 &; pause 4 &", "nono", "nnnn")
}

// This test checks that the crm shell does not crash when it previews the replacement of a guest node's container.
// After the replacement, the former container is an ordinary resource. In the preview, the scheduler would place that
// resource on the very guest node that it used to contain.
func TestPreviewOfContainerReplacementDoesNotCrash(t *testing.T) {
	inLayouts(t, "load primitive vm AGENT | REMOTE meta container=vm | location c vm 100: node1"+prefersNode4+
		"crm resource stop node4; load location c vm -inf: node1 | location c3 vm -inf: node3;"+explicitOnNode2+
		"runs a-node4", "nnnn")
}
