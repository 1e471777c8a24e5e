// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// In the scenarios of this file, two of three nodes run the cluster while one of them has a full CIB disk. The two
// nodes can promise a term, but cannot establish it. In the control cases, the disk has room.
const secondNodeHasFullDisk = "fill-disk node=node2 of=cib for=40m\n"

// This test checks that a ticket stays granted when a rebooted node joins a majority that has no established term.
// Node1 promises two terms with node2, and both nodes then lose power. Node2 has stored neither promise, so node2 and
// node3 later propose a lower term than node1's. They are granted the ticket and start "db". Node1 brings no status
// section when it returns, and the majority's section must not count as outdated.
func TestTicketSurvivesReturnOfNodeWithHigherPromisedTerm(t *testing.T) {
	for _, policy := range []string{"stop", "fence"} {
		t.Run(policy, func(t *testing.T) {
			faulty := variant{text: `cluster nodes=3 boot-time=120s
resource name=db prefer=node3 ticket=` + policy + "\n" + secondNodeHasFullDisk + `shutdown node=node3 for=150s after=30s
shutdown node=node2 for=30s after=30s
power-off node=node2 for=60s after=60s
power-off node=node1 for=400s after=0s
ticket via=node3 after=240s
write via=node3 after=10m`}
			keepsGuarantees(t, faulty.without(secondNodeHasFullDisk), faulty, func(trace string) string {
				_, afterGrant, _ := strings.Cut(trace, "STEP ticket")
				switch {
				case !strings.Contains(afterGrant, "agent: start of db begins"):
					return "db did not start after the ticket was granted"
				case strings.Contains(afterGrant, "agent: stop of db begins"):
					return "db was stopped although nobody revoked its ticket"
				}
				return ""
			})
		})
	}
}

// This test checks that a status section counts as outdated if a later majority has promised the same term number.
// Node1 promises a term with node2, sees node2 shut down, and is then isolated. Node2 has not stored its promise, so
// node2 and node3 propose the same number again when they return. Node3 stores that promise, and "db" starts on node2.
// Node3 then loses contact with node2 and joins node1, whose status section still shows node2 as down. Node2 must be
// fenced before "db" starts elsewhere.
func TestNodeWithFullDiskIsFencedIfPromisedTermIsRepeated(t *testing.T) {
	faulty := variant{text: `cluster nodes=3 fencing=watchdog
resource name=db prefer=node2 stop=20s
` + secondNodeHasFullDisk + `ban resource=db node=node1 for=10m via=node1
shutdown node=node3 for=120s after=30s
shutdown node=node2 for=90s after=30s
partition node=node1 for=5m after=45s
partition node=node3 for=3s after=200s
partition node=node1,node3 for=3m after=2900ms`}
	keepsGuarantees(t, faulty.without(secondNodeHasFullDisk), faulty, nil)
}

// This test checks that the status section of a paused node counts as outdated if the node has missed a promised term.
// Node1 sees node3 shut down, and is then paused, so it never sees a loss of quorum. Node3 returns with a full disk.
// Node2 and node3 cut node1 off from the storage, and "db" starts on node3. Node3 is then isolated, and node1 resumes
// and joins node2. Node3 must be fenced before "db" starts elsewhere.
func TestNodeWithFullDiskIsFencedIfPausedNodeShowsItAsDown(t *testing.T) {
	faulty := variant{text: `cluster nodes=3
device kind=fabric
resource name=db prefer=node3 stop=20s
` + returningNodeHasFullDisk + `ban resource=db node=node1 for=10m
shutdown node=node3 for=60s after=30s
freeze node=node1 for=142s after=30s
partition node=node3 for=3m after=135s`}
	keepsGuarantees(t, faulty.without(returningNodeHasFullDisk), faulty, nil)
}
