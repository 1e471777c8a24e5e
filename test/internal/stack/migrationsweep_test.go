// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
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
	lines := []string{"cluster nodes=" + one("3", "5", "5") + one("", "", " fence-time=8s", " compute-time=300ms")}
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
	for i := range uint64(cmp.Or(*seedCount, 30)) {
		seed := *firstSeed + i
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

// This test checks that a new DC does not fence the former DC because of an interrupted migration whose outcome is
// already known. Node1 is both the DC and the target of the migration. Node1 fences the source node, probes the
// resource, and then shuts down immediately. The new DC still remembers that the migrate_to action was sent, but
// must not fence node1.
func TestFormerDCIsNotFencedForAMigrationWhoseOutcomeIsKnown(t *testing.T) {
	const shutdown = "\nshutdown for=3m node=node1 after=2s"
	v := variant{text: `cluster nodes=3 compute-time=300ms
resource name=vm prefer=node2 migrate_to=5s kind=vm
fail-action resource=vm action=migrate_to how=unkillable for=20s
move resource=vm to=node1
write on=migrate_to after=1ms` + shutdown + `
kill daemon=lrmd node=node2 after=2s`}
	keepsGuarantees(t, v.without(shutdown), v, func(trace string) string {
		if strings.Contains(trace, "may have migrated there") {
			return "the target is fenced after its clean shutdown"
		}
		return ""
	})
}
