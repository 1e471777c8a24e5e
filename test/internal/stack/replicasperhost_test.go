// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"

	"github.com/beevik/etree"
)

// A bundle allows one replica per host. One change lowers the number of replicas and bans the bundle from node3. The
// remaining replica moves to node2, where it must not start until the removed replica's container has stopped.
func TestHostNeverRunsMovedAndRemovedReplicaTogether(t *testing.T) {
	const ban = `<constraints><rsc_location id="best" rsc="box" node="node3" score="-INFINITY"/></constraints>`
	edit := func(root *etree.Element) {
		wrapInPlainBundle(root)
		withoutBeside(root, "box")
	}
	later := changeConfiguration(t, "cluster nodes=3\n"+slowReplicas+"resource name=app\nwrite after=20s\n", edit, oneReplica+ban)
	wantBefore(t, later, "node2 result of box-podman-1 stop", "node2 agent: start of box-podman-0")
}
