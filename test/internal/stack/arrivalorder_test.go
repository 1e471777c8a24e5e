// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// A remote node returns from a shutdown. One transition probes a VM there and then migrates the VM to it. The
// holder of the connection loses power during the migration. The stop on the source must not make the scheduler assume
// that the VM never arrived. In the controls, the probe belongs to an earlier transition.
func TestRemoteTargetIsNotTakenForIdleIfItWasProbedInTheTransitionOfTheMigration(t *testing.T) {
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

// The clock of a remote node is slow. A VM migrates there, the DC changes, and the VM leaves again. Both
// migrations succeed, so the remote node is idle and must not be fenced when it is disconnected. In the controls, the
// clock is right.
func TestIdleRemoteNodeWithSlowClockIsNotFencedForFinishedMigration(t *testing.T) {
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

// The clock of a remote node is fast. A resource is probed there, the DC changes, and the resource then migrates to that
// node. The holder of the connection loses power before it has listed the migration. The old probe must not count as
// newer than the migration. In the controls, the clock is right.
func TestRemoteTargetWithFastClockIsNotTakenForIdle(t *testing.T) {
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
