// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

const (
	cutOffTarget = `resource name=web prefer=node2 kind=vm migrate_to=5s
move resource=web to=far
partition node=far for=400s on=migrate_to after=1s
`
	holderDies = "power-off node=host:far for=60s after=100ms\n"
)

// This test checks that a VM is not recovered before its unreachable migration target has been fenced. A remote
// node becomes unreachable while the VM is migrating there, and the cluster node that holds the connection loses
// power too. The VM arrives on the remote node, so the VM must not start elsewhere until the remote node has been
// fenced. In the control cases, the node that holds the connection stays up.
func TestUnreachableTargetOfMigrationIsFencedBeforeRecovery(t *testing.T) {
	const slowDevice = "device kind=switch time=2s delay=30s\n"
	for name, text := range map[string]string{
		"holder returns":    "cluster nodes=3\nremote\n" + slowDevice + cutOffTarget + holderDies,
		"source shuts down": "cluster nodes=4\nremote reconnect=10s\n" + cutOffTarget + holderDies + "shutdown node=node2 for=20s after=20s",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: text}
			keepsGuarantees(t, v.without(holderDies), v, nil)
		})
	}
}

// This test checks that the cluster fences an unreachable migration target, so that the migrating resource can
// start elsewhere. The target is a remote node. It becomes unreachable during the migration, and the cluster node
// that holds its connection loses power. Without the fencing, each attempt to start the resource would be refused,
// and the cluster would retry forever.
func TestUnreachableMigrationTargetDoesNotBlockStartForever(t *testing.T) {
	v := variant{text: "cluster nodes=3\nremote reconnect=10s\n" + cutOffTarget + holderDies}
	keepsGuarantees(t, v.without(holderDies), v, func(trace string) string {
		if strings.Count(trace, "certificate refused") > 20 && !strings.Contains(trace, "the fence agent starts: reboot far") {
			return "the start was refused again and again, and far was never fenced"
		}
		return ""
	})
}

// This test checks that an old, abandoned migration does not cause the fencing of its remote target. The migration
// of a VM to a remote node is abandoned, and the cluster stops the VM on the remote node. Much later, the cluster
// node that holds the connection loses power, and no other node starts the connection. The remote node is healthy
// and runs no resources, so it must not be fenced. In the control cases, the migration completes before the VM is
// moved again.
func TestIdleRemoteNodeIsNotFencedAfterAbandonedMigration(t *testing.T) {
	const (
		start = `cluster nodes=3
remote
resource name=web prefer=node2 kind=vm migrate_to=5s
move resource=web to=far
move resource=web to=node3 on=migrate_to after=1s
write after=120s
`
		holderDies = "power-off node=host:far for=60s\n"
		disable    = "connection do=disable after=300ms\n"
		standby    = "disable resource=web for=600s\nstandby node=node2 for=300s after=20s\nstandby node=node3 for=300s after=20s\n"
	)
	for name, steps := range map[string]string{
		"connection is disabled":     holderDies + disable,
		"after a refresh":            "refresh\n" + holderDies + disable,
		"other nodes are in standby": standby + "power-off node=host:far for=60s after=30s\n",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: start + steps}
			keepsGuarantees(t, v.without(" on=migrate_to after=1s"), v, func(trace string) string {
				for line := range strings.Lines(trace) {
					if strings.Contains(line, "Fence (reboot)  far") && strings.Contains(trace, "the fence agent starts: reboot far") {
						return "the idle remote node was fenced: " + line
					}
				}
				return ""
			})
		})
	}
}
