// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// interruptedMigration returns a scenario in which administrator commands and at most two
// faults interrupt a live migration.
func interruptedMigration(seed uint64) (v variant, faults int) {
	r := rand.New(rand.NewPCG(seed, 77))
	one := func(list ...string) string { return list[r.IntN(len(list))] }
	target := one("node3", "node3", "node3", "node1", "node1", "far")
	lines := []string{"cluster check=promised nodes=" + one("3", "5", "5") + one("", "", " fence-time=8s", " compute-time=300ms")}
	if target == "far" {
		lines = append(lines, "remote")
	}
	kind := one("vm", "vm", "clone max=1", "clone max=2")
	lines = append(lines, "resource name=vm prefer=node2 migrate_to=5s migrate_from=3s kind="+kind+
		one("", "", " pull=yes")+one("", " stop=5s")+one("", "", " monitor=2s"))
	if r.IntN(3) == 0 {
		lines = append(lines, "resource name=app after=vm stop=4s"+one("", " beside=1"))
	}
	if kind != "vm" {
		v.meta = [][3]string{{"vm-meta", "allow-migrate", "true"}}
		lines = append(lines, "move resource=vm to=node2")
	}
	if r.IntN(2) == 0 {
		faults++
		lines = append(lines, "fail-action resource=vm action="+one("migrate_to", "migrate_to", "migrate_to", "migrate_from", "stop")+
			" how="+one("error", "timeout", "unkillable for=20s"))
	}
	lines = append(lines, "move resource=vm to="+target)
	if kind != "vm" {
		lines = append(lines, "ban resource=vm node=node2 after=0s")
	}
	lines = append(lines, "write on="+one("migrate_to", "migrate_to", "migrate_to", "migrate_from")+" after="+one("1ms", "1s", "4s"))
	steps := []string{"shutdown for=3m node=" + target}
	if r.IntN(4) != 0 {
		steps = append(steps, one("refresh", "refresh", "cleanup")+" resource=vm"+one("", " node="+target, " node=node2"))
	}
	for range r.IntN(3) {
		node := one("node2", "node2", target, "dc")
		if faults < 2 && r.IntN(3) != 0 {
			faults++
			steps = append(steps, one("kill daemon=crmd", "kill daemon=crmd", "kill daemon=lrmd", "kill daemon=cibd", "power-off for=1m",
				"partition for=30s", "hang daemon=cibd for=8s", "hang daemon=lrmd for=8s", "hang daemon=crmd for=8s")+" node="+node)
			continue
		}
		steps = append(steps, one("shutdown for=20s node="+node, "refresh resource=vm", "move resource=vm to=node2",
			"standby for=20s node="+node, "disable resource=vm for=10s"))
	}
	r.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, s := range steps {
		lines = append(lines, s+" after="+one("1ms", "10ms", "10ms", "500ms", "2s", "5s", "22s"))
	}
	v.text = strings.Join(lines, "\n")
	return v, faults
}

// This test checks the guarantees in random scenarios from interruptedMigration. It also checks that no node is
// fenced in a scenario without faults. The -seeds and -first flags select other seeds. With -seeds 1, the test
// also logs the trace.
func TestGuaranteesHoldInInterruptedMigrations(t *testing.T) {
	for _, seed := range sampleSeeds(30) {
		v, faults := interruptedMigration(seed)
		trace, failure := v.play(t, 0)
		if *seedCount == 1 {
			t.Log(trace)
		}
		if failure != nil {
			t.Errorf("seed %d: %v\n%s", seed, failure, v.text)
		} else if faults == 0 && strings.Contains(trace, "the fence agent starts") {
			t.Errorf("seed %d: a node was fenced without a fault\n%s", seed, v.text)
		}
	}
}

// migrationWithLostHolder returns a scenario in which a VM migrates to or from a remote node. The cluster node
// that holds the remote connection loses power at some point. The return value isIdle is true if, by that point,
// all migrations have finished and the remote node runs no resources.
func migrationWithLostHolder(seed uint64) (v variant, isIdle bool) {
	r := rand.New(rand.NewPCG(seed, 78))
	one := func(list ...string) string { return list[r.IntN(len(list))] }
	lines := []string{
		"cluster check=promised nodes=5" + one("", " fence-time=3s", " compute-time=300ms"),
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
	for _, seed := range sampleSeeds(20) {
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
