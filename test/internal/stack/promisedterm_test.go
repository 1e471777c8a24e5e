// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// In the scenarios of this file, node1 sees node3 shut down and is then isolated. Node3 returns with a full CIB disk,
// forms a quorum with node2, and starts "db". The two nodes cannot establish a term, although node2's disk works and
// stores its promise. Node2 later loses contact with node3 and joins node1, whose status section still shows node3 as
// down. Node3 must be fenced before "db" starts elsewhere. In the control cases, node3's disk has room.
const (
	returningNodeHasFullDisk = "fill-disk node=node3 of=cib for=40m\n"

	nodeReturnsDuringIsolation = `cluster nodes=3 fencing=watchdog
resource name=db prefer=node3 stop=20s
` + returningNodeHasFullDisk + `ban resource=db node=node1 for=10m
shutdown node=node3 for=60s after=30s
partition node=node1 for=5m after=30s
`
)

// Node2's cibd restarts while the ring changes, so node1 has the only status section.
func TestNodeWithFullDiskIsFencedIfOnlyAnOutdatedStatusIsLeft(t *testing.T) {
	faulty := variant{text: nodeReturnsDuringIsolation + `kill node=node2 daemon=cibd for=2s after=140s
partition node=node1,node2 for=3m after=100ms`}
	keepsGuarantees(t, faulty.without(returningNodeHasFullDisk), faulty, nil)
}

// Node2 keeps its current status section, but is briefly without quorum. A write on the isolated node1 has given
// node1's document the higher version.
func TestNodeWithFullDiskIsFencedIfAnOutdatedStatusHasAHigherVersion(t *testing.T) {
	faulty := variant{text: nodeReturnsDuringIsolation + `write via=node1 after=10s
partition node=node2 for=1s after=140s
partition node=node1,node2 for=3m after=900ms`}
	keepsGuarantees(t, faulty.without(returningNodeHasFullDisk), faulty, nil)
}
