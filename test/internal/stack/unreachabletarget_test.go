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

// A remote node becomes unreachable while a machine migrates to it, and the holder of its connection is lost too. The
// machine arrives, so it must not start elsewhere until the remote node has been fenced. In the controls, the holder
// stays up.
func TestUnreachableMigrationTargetIsFencedAfterItsHolderIsLost(t *testing.T) {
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

// The migration target becomes unreachable, and its holder is lost. The cluster must fence the target instead of
// retrying a refused start indefinitely.
func TestStartIsNotRefusedForeverAfterMigrationTargetAndHolderAreLost(t *testing.T) {
	v := variant{text: "cluster nodes=3\nremote reconnect=10s\n" + cutOffTarget + holderDies}
	keepsGuarantees(t, v.without(holderDies), v, func(trace string) string {
		if strings.Count(trace, "certificate refused") > 20 && !strings.Contains(trace, "the fence agent starts: reboot far") {
			return "the start was refused again and again, and far was never fenced"
		}
		return ""
	})
}
