// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"math/rand/v2"
	"strings"
	"testing"
)

// migrationWithLostHolder returns a scenario in which a VM migrates to or from a remote node. The cluster node
// that holds the remote connection loses power at some point. The return value isIdle is true if, by that point,
// all migrations have finished and the remote node runs no resources.
func migrationWithLostHolder(seed uint64) (v variant, isIdle bool) {
	r := rand.New(rand.NewPCG(seed, 78))
	one := func(list ...string) string { return list[r.IntN(len(list))] }
	lines := []string{
		"cluster nodes=5" + one("", " fence-time=3s", " compute-time=300ms"),
		one("", "device kind=switch time=2s delay=30s"),
		"remote" + one("", " reconnect=10s"),
		"resource name=web prefer=node3 kind=vm migrate_to=5s migrate_from=2s" + one("", "", " pull=yes") + one("", " stop=3s"),
		one("", "", "step-clock node=far by=2m", "step-clock node=far by=-2m"),
		one("", "", "move resource=web to=far\nmove resource=web to=node3"),
		one("write", "write", "shutdown node=dc for=10s\nwrite healed=yes"),
		one("move resource=web to=far", "move resource=web to=far", "shutdown node=far for=20s\nmove resource=web to=far after=5s"),
	}
	loss := "power-off node=host:far for=" + one("60s", "200s")
	switch r.IntN(5) {
	case 0:
		isIdle = true
		lines = append(lines, one("write healed=yes", "write healed=yes\nshutdown node=dc for=10s\nwrite healed=yes"), "move resource=web to=node4",
			one("", "refresh", "refresh resource=web node=node3"), loss)
	case 1:
		lines = append(lines, "write healed=yes", "move resource=web to=node4", loss+" on="+one("migrate_to", "migrate_from")+" after=1s")
	default:
		lines = append(lines, loss+one(" after=5ms", " after=7ms", " on=migrate_to", " on=migrate_to after=1s", " on=migrate_from", " on=stop"))
	}
	if isIdle || r.IntN(2) == 0 {
		lines = append(lines, "connection do=disable after=100ms")
	} else {
		lines = append(lines, one("", "partition node=far for=200s after=10ms", "partition node=far for=200s after=10ms"))
	}
	for range r.IntN(3) {
		command := one("write", "refresh resource=web", "refresh resource=web node=node3", "move resource=web to=node5", "shutdown node=dc for=10s")
		if !isIdle {
			lines = append(lines, command+one(" on=stop after=1s", " after=10ms", " after=2s", " after=6s", " after=12s"))
		}
	}
	return variant{text: strings.Join(lines, "\n")}, isIdle
}

// This test checks the guarantees in random scenarios from migrationWithLostHolder. It also checks that a remote
// node without resources is not fenced. The -seeds and -first flags select other seeds. With -seeds 1, the test
// also logs the trace.
func TestMigrationsStaySafeIfHostOfRemoteConnectionFails(t *testing.T) {
	for i := range uint64(cmp.Or(*seedCount, 20)) {
		seed := *firstSeed + i
		v, isIdle := migrationWithLostHolder(seed)
		trace, failure := v.play(t, 0)
		if *seedCount == 1 {
			t.Log(trace)
		}
		if failure != nil {
			t.Errorf("seed %d: %v\n%s", seed, failure, v.text)
		} else if isIdle && strings.Contains(trace, "the fence agent starts: reboot far") {
			t.Errorf("seed %d: the idle remote node was fenced\n%s", seed, v.text)
		}
	}
}

// This test checks that the cluster fences a remote node that becomes unreachable at the end of a migration. A VM
// migrates away from the remote node, and the remote node becomes unreachable before the migration's final stop
// has run there. The cluster node that holds the connection loses power too. Without the fencing, the outstanding
// stop would block every later move of the VM.
func TestRemoteNodeIsFencedIfItIsLostAtTheEndOfAMigration(t *testing.T) {
	const partition = "partition node=far for=600s after=10ms\n"
	for name, cluster := range map[string]string{
		"default":            "cluster nodes=5\nremote",
		"reconnect interval": "cluster nodes=5\nremote reconnect=10s",
		"fencing disabled":   "cluster nodes=5 fencing=none\nremote",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: cluster + `
resource name=web prefer=node3 kind=vm migrate_to=5s migrate_from=2s
move resource=web to=far
write healed=yes
move resource=web to=node4
power-off node=host:far for=200s on=migrate_from after=1s
` + partition + "move resource=web to=node5 after=18s"}
			keepsGuarantees(t, v.without(partition), v, nil)
		})
	}
}
