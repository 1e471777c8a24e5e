// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the scheduler does not consider a remote node idle after a migration to that node was
// interrupted. The remote node restarts. A single transition then probes a VM on the remote node and migrates the
// VM there. During the migration, the cluster node that hosts the remote connection loses power, and the cluster
// stops the VM on the source node. The scheduler must still assume that the VM might have arrived on the remote
// node. In the control cases, the probe belongs to an earlier transition.
func TestEarlierProbeDoesNotHideMigrationToRemoteNode(t *testing.T) {
	const (
		steps = `remote
resource name=web prefer=node3 kind=vm migrate_to=5s
write
shutdown node=far for=20s
move resource=web to=far after=5s
power-off node=host:far for=200s on=migrate_to after=1s
`
		plain     = "cluster nodes=4 fence-time=3s\n"
		slow      = "cluster nodes=4\ndevice kind=switch time=2s delay=30s\n"
		partition = "partition node=far for=200s after=10ms\n"
		disable   = "connection do=disable after=100ms\n"
		write     = "write on=stop after=1s\n"
	)
	for name, text := range map[string]string{
		"remote node is cut off": plain + steps + partition + write,
		"connection is disabled": slow + steps + disable + write,
	} {
		t.Run(name, func(t *testing.T) {
			control := variant{text: strings.Replace(text, "to=far after=5s", "to=far healed=1", 1)}
			keepsGuarantees(t, control, variant{text: text}, nil)
		})
	}
}

// This test checks that an idle remote node is not fenced because of an old migration if the node's clock is
// behind. A VM migrates to the remote node, the DC changes, and the VM migrates away again. Both migrations
// succeed, so the remote node runs nothing when it is disconnected. In the control cases, the clock is correct.
func TestIdleRemoteNodeWithSlowClockIsNotFenced(t *testing.T) {
	const (
		clock = "step-clock node=far by=-2m\n"
		start = "cluster nodes=4\nremote\nresource name=web prefer=node3 kind=vm migrate_to=5s\n" + clock + `move resource=web to=far
shutdown node=dc for=10s
write healed=1
move resource=web to=node4
`
	)
	for name, steps := range map[string]string{
		"remote node shuts down": "shutdown node=far for=100s after=30s\n",
		"connection is disabled": "connection do=disable after=30s\n",
		"holder is lost":         "power-off node=host:far for=60s after=30s\nconnection do=disable after=100ms\n",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: start + steps}
			keepsGuarantees(t, v.without(clock), v, func(trace string) string {
				if strings.Contains(trace, "the fence agent starts: reboot far") {
					return "the idle remote node was fenced"
				}
				return ""
			})
		})
	}
}

// This test checks that the scheduler does not consider a remote migration target idle if that node's clock is
// ahead. A resource is probed on the remote node, the DC changes, and the resource then migrates to the remote
// node. The cluster node that hosts the remote connection loses power before it has recorded the migration in the
// CIB. The earlier probe must not count as newer than the migration. In the control cases, the clock is correct.
func TestFastClockOnRemoteNodeDoesNotHideInterruptedMigration(t *testing.T) {
	const (
		clock = "step-clock node=far by=2m\n"
		steps = "remote\nresource name=web prefer=node3 kind=vm migrate_to=5s migrate_from=2s\n" + clock + `refresh
shutdown node=dc for=10s
write healed=yes
standby node=host:far for=10s
write healed=yes
move resource=web to=far
power-off node=host:far for=200s after=6ms
connection do=disable after=100ms
write on=stop after=1s`
	)
	for name, cluster := range map[string]string{
		"fence delay":    "cluster nodes=5\ndevice kind=switch time=2s delay=30s\n",
		"no fence delay": "cluster nodes=5 fence-time=3s\n",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: cluster + steps}
			keepsGuarantees(t, v.without(clock), v, nil)
		})
	}
}
