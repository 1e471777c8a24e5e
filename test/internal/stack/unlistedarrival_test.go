// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// The holder of a connection is lost before it has listed an incoming migration in was_active. The VM arrives on the
// remote node, so it must not start elsewhere until that node has been fenced or has stopped it.
func TestRemoteTargetIsNotTakenForIdleIfItsLostHolderNeverListedTheMigration(t *testing.T) {
	const (
		resources = "remote\nresource name=web prefer=node2 kind=vm migrate_to=5s\nwrite\n"
		slow      = "cluster nodes=3\ndevice kind=switch time=2s delay=30s\n" + resources
		plain     = "cluster nodes=3\n" + resources
		outage    = "partition node=far for=400s\nmove resource=web to=far after=6s\n"
		hang      = "hang daemon=cibd node=host:far for=20s\nmove resource=web to=far via=node2 after=8s\n"
		loss      = "power-off node=host:far for=60s on=migrate_to after=1s\n"
		disable   = "connection do=disable via=node2 after=100ms\n"
	)
	for _, c := range []struct{ name, control, faulty string }{
		// In the first two controls, the order arrives before the holder has noticed the outage.
		{"session is interrupted", slow + strings.Replace(outage, "after=6s", "after=1s", 1) + loss, slow + outage + loss},
		{
			"session is interrupted and connection is disabled",
			plain + strings.Replace(outage, "after=6s", "after=1s", 1) + loss + disable, plain + outage + loss + disable,
		},
		{"CIB daemon hangs", plain + "move resource=web to=far\n" + loss + disable, plain + hang + loss + disable},
	} {
		t.Run(c.name, func(t *testing.T) { keepsGuarantees(t, variant{text: c.control}, variant{text: c.faulty}, nil) })
	}
}

// The only fault is that the holder loses power just as the migration is ordered. In the control, it does so a second later.
func TestRemoteTargetIsNotTakenForIdleIfItsHolderDiesAsTheMigrationIsOrdered(t *testing.T) {
	text := func(delay string) variant {
		return variant{text: `cluster nodes=4
remote reconnect=10s
resource name=web prefer=node2 kind=vm migrate_to=5s
write
move resource=web to=far
power-off node=host:far for=60s after=` + delay + `
connection do=disable after=100ms`}
	}
	for name, delays := range map[string][]string{"control": {"1s"}, "scenario": {"5ms", "6ms", "7ms"}} {
		t.Run(name, func(t *testing.T) {
			for _, delay := range delays {
				if _, failure := text(delay).play(t, 0); failure != nil {
					t.Errorf("after %s: %v", delay, failure)
				}
			}
		})
	}
}

// The source of a migration to a remote node is fenced. A probe then shows that the VM has not arrived, and it
// starts on another node. Much later, the holder of the connection loses power, and the connection is not started
// elsewhere. The remote node is healthy and idle, so it must not be fenced. In the controls, the migration completes
// before the source is fenced.
func TestIdleRemoteNodeIsNotFencedLongAfterProbeFoundNoArrival(t *testing.T) {
	const (
		start = `cluster nodes=4
remote
resource name=web prefer=node2 kind=vm migrate_to=5s
move resource=web to=far
fence node=node2 via=node3 on=migrate_to after=1s
move resource=web to=node3 after=10ms
write after=120s
`
		loss    = "power-off node=host:far for=60s\n"
		disable = "connection do=disable after=300ms\n"
		standby = "disable resource=web for=600s\nstandby node=node2 for=300s after=20s\nstandby node=node3 for=300s after=20s\n" +
			"standby node=node4 for=300s after=20s\n"
	)
	for name, steps := range map[string]string{
		"connection is disabled":     loss + disable,
		"after a refresh":            "refresh\n" + loss + disable,
		"other nodes are in standby": standby + "power-off node=host:far for=60s after=30s\n",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: start + steps}
			keepsGuarantees(t, v.without(" on=migrate_to after=1s"), v, func(trace string) string {
				if strings.Contains(trace, "the fence agent starts: reboot far") {
					return "the idle remote node was fenced"
				}
				return ""
			})
		})
	}
}
