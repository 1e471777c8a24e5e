// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// generateHypervisors returns a scenario in which virtual machines migrate. Each virtual machine can have prerequisites
// and dependent resources. The source or the target of a migration is lost, and the administrator runs at most two
// commands.
func generateHypervisors(seed uint64) Scenario {
	rng := rand.New(rand.NewPCG(seed, 41))
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	size := []int{2, 3, 3, 3, 4}[rng.IntN(5)]
	node := func() string { return fmt.Sprint("node", 1+rng.IntN(size)) }
	source := node()
	lines := []string{
		fmt.Sprintf("cluster nodes=%d timing=%d boot-time=%s", size, seed, pick("3s", "20s", "20s")) +
			pick("", "", "", " stonith-action=off", " migration-limit=1", " concurrent-fencing=false", " compute-time=300ms",
				" record-pending=false", " no-quorum-policy=freeze", " priority-fencing-delay=5s"),
		"device kind=" + pick("switch", "switch", "strips") + " time=" + pick("200ms", "3s", "10s") + pick("", " delay=15s"),
	}
	vm := " prefer=" + source + " migrate_to=" + pick("3s", "8s", "25s") + pick("", " migrate_from=3s") + pick("", " stop=4s") + pick("", "", "", " pull=yes")
	switch rng.IntN(6) {
	case 0:
		lines = append(lines, "resource name=vm kind=vm"+vm+pick("", " copies=2"))
	case 1, 2:
		lines = append(lines, "resource name=fs kind=clone"+pick("", " interleave=true", " interleave=true")+pick("", " stop=2s start=2s"),
			"resource name=vm kind=vm after=fs beside=1"+vm+pick("", " copies=2"))
	case 3:
		lines = append(lines, "resource name=fs prefer="+node(), "resource name=vm kind=vm after=fs"+vm)
	case 4:
		lines = append(lines, "resource name=fs kind=vm migrate_to=4s prefer="+source, "resource name=vm kind=vm after=fs"+vm+pick("", " beside=1"))
	default:
		lines = append(lines, "resource name=vm group=g allow-migrate=true"+vm, "resource name=fs group=g"+pick("", " allow-migrate=true migrate_to=4s"))
	}
	if rng.IntN(4) == 0 {
		lines = append(lines, "resource name=app after=vm"+pick("", " beside=1"))
	}
	lines = append(lines, "write")
	if rng.IntN(4) == 0 {
		lines = append(lines, "move resource=vm to="+node(), "move resource=vm to="+source+" for=60s", "write healed=1")
	}
	switch rng.IntN(8) {
	case 0:
		lines = append(lines, "break-device for=60s how="+pick("fails", "hangs"))
	case 1:
		lines = append(lines, "fail-action resource=vm action="+pick("migrate_to", "migrate_to", "migrate_from", "stop")+" how="+pick("error", "timeout"))
	}
	lines = append(lines, pick("standby for=200s node=", "shutdown for=200s node=", "ban for=200s resource=vm node=")+source)
	end := func() string { return pick("it", "it", "peer", "peer", "dc") }
	steps := []string{pick("power-off for="+pick("1s", "60s"), "partition for="+pick("4s", "12s", "90s"), "kill daemon=messagingd for=90s",
		"kill daemon=crmd for=90s", "kill daemon=crmd", "kill daemon=lrmd", "freeze for="+pick("4s", "60s"), "fence", "terminate") + " node=" + pick("it", "it", "it", "peer", "peer", "dc")}
	for range rng.IntN(3) {
		steps = append(steps, pick("disable resource=vm for="+pick("5s", "100s"), "disable resource=fs for="+pick("5s", "100s"),
			"standby for=60s node="+end(), "shutdown for=60s node="+end(), "cleanup", "refresh resource=vm", "refresh node="+end(),
			"move resource=vm to="+node(), "set resource=fs", "maintenance for="+pick("5s", "40s"), "unmanage resource=vm for=30s",
			"unmanage for=30s node="+end(), "fence node="+end()))
	}
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for i, step := range steps {
		if i == 0 {
			step += pick(" on=migrate_to", " on=migrate_to", " on=migrate_to", " on=migrate_from")
		}
		lines = append(lines, step+" after="+pick("1ms", "100ms", "1s", "1s", "2900ms", "7s"))
	}
	s, err := Parse(strings.Join(lines, "\n"))
	if err != nil {
		panic(err)
	}
	return s
}
