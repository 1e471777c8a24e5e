// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// generateFailedGuestStarts returns a scenario in which the container of a guest node fails to start. The scenario
// also contains administrator commands and one more fault.
func generateFailedGuestStarts(seed uint64) Scenario {
	rng := rand.New(rand.NewPCG(seed, 15))
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	size := 2 + rng.IntN(3)
	member := func() string { return pick("dc", fmt.Sprint("node", 1+rng.IntN(size))) }
	lines := []string{
		fmt.Sprintf("cluster nodes=%d timing=%d boot-time=%s fence-time=%s", size, seed, pick("2s", "6s", "20s"), pick("200ms", "2s")),
		"resource name=box guest=inner" + pick("", " kind=vm") + pick("", " stop=5s", " start=5s") + pick("", " failure-timeout=30s"),
		"resource name=base prefer=node1" + pick("", " stop=4s"),
		"resource name=web prefer=inner" + pick("", " after=base", " after=box") + pick("", " stop=6s", " start=6s"),
		"resource name=app prefer=node2 after=web" + pick("", " stop=4s"),
		"resource name=db kind=promotable prefer=inner" + pick("", " notify=yes") + pick("", " demote=5s", " promote=5s"),
		"fail-action resource=box action=start how=error",
		pick("crash-service resource=box", "disable for=20s resource=box", "set resource=box"),
	}
	steps := []string{pick("kill daemon="+pick("crmd", "lrmd", "cibd")+" node="+member(), "power-off for=20s node="+member(),
		"partition for="+pick("3s", "40s")+" node="+member(), "cleanup")}
	for range 1 + rng.IntN(3) {
		steps = append(steps, pick("shutdown for=20s node="+member(), "maintenance for="+pick("3s", "20s"),
			"standby for=10s node="+member(), "cleanup resource=box", "cleanup", "refresh", "move resource=box to="+member()))
	}
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		lines = append(lines, step+pick("", "", " on=stop", " on=start")+" after="+pick("1ms", "30ms", "300ms", "1s", "3s", "7s", "12s"))
	}
	s, err := Parse(strings.Join(lines, "\n"))
	if err != nil {
		panic(err)
	}
	return s
}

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

// generatePowerFencing returns a scenario in which the cluster fences a node through a power device. One initial
// event causes the fencing. While the fence agents are running, the scenario adds at most one more fault and at
// most two administrator commands.
func generatePowerFencing(seed uint64) Scenario {
	rng := rand.New(rand.NewPCG(seed, 9))
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	size := 2 + rng.IntN(4)
	target := fmt.Sprint("node", 1+rng.IntN(size))
	anyNode := func() string { return pick("dc", "peer", target, fmt.Sprint("node", 1+rng.IntN(size))) }
	device := func(kind string) string {
		return "device kind=" + kind + " time=" + pick("200ms", "2s", "8s", "20s") + pick("", "", " delay=6s", " delay=15s")
	}
	lines := []string{fmt.Sprintf("cluster nodes=%d timing=%d boot-time=%s stonith-action=%s",
		size, seed, pick("2s", "6s", "20s"), pick("reboot", "reboot", "off"))}
	kinds := strings.Fields(pick("switch", "strips", "strips", "switch strips", "strips switch"))
	for _, kind := range kinds {
		lines = append(lines, device(kind))
	}
	lines = append(lines, "resource name=web prefer="+target, "resource name=db kind=promotable")
	faults := []string{
		"kill daemon=" + pick("crmd", "crmd", "lrmd", "cibd", "messagingd", "pengined", "transitiond") + " node=" + anyNode(),
		"hang daemon=" + pick("crmd", "cibd", "lrmd") + " for=" + pick("3s", "12s") + " node=" + anyNode(),
		"power-off for=" + pick("1s", "20s") + " node=" + anyNode(),
		"partition for=" + pick("3s", "10s", "40s") + " node=" + anyNode(),
		"freeze for=" + pick("2s", "10s") + " node=" + anyNode(),
	}
	steps := []string{pick(faults...)}
	if rng.IntN(3) == 0 {
		broken := strings.Replace(pick(kinds...), "strips", pick("strips-a", "strips-b"), 1)
		lines = append(lines, "break-device device="+broken+" for="+pick("30s", "100s")+" how="+pick("fails", "hangs", "slow"))
		steps = nil
	}
	lines = append(lines, pick(
		"power-off for="+pick("5s", "15s", "60s")+" node="+target,
		"partition for="+pick("5s", "15s", "60s")+" node="+target,
		"freeze for="+pick("5s", "15s", "60s")+" node="+target,
		"fail-action resource=web action=stop how=error\ncrash-service resource=web after=1s",
		"fence node="+target+" via="+anyNode(),
	))
	for range 2 {
		steps = append(steps, pick(
			"shutdown for="+pick("2s", "20s")+" node="+anyNode(), "fence node="+anyNode()+" via="+anyNode(),
			"fence node="+target, "maintenance for="+pick("3s", "20s"), "standby for=10s node="+anyNode(),
			"cleanup resource=web", "refresh node="+anyNode(), "clear-history",
		))
	}
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for i, step := range steps {
		when := pick("", "", " on=switched", " on=join")
		if i == 0 {
			when = pick(" on=fence", " on=fence", " on=switched", "")
		}
		lines = append(lines, step+when+" after="+pick("1ms", "100ms", "1s", "3s", "7s"))
	}
	s, err := Parse(strings.Join(lines, "\n"))
	if err != nil {
		panic(err)
	}
	return s
}

// generateRemoteEvents returns a scenario in which administrator commands and at most two
// faults affect a remote or guest node.
func generateRemoteEvents(seed uint64) Scenario {
	rng := rand.New(rand.NewPCG(seed, 10))
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	size := 2 + rng.IntN(3)
	lines := []string{fmt.Sprintf("cluster nodes=%d timing=%d boot-time=%s fence-time=%s",
		size, seed, pick("2s", "6s", "20s"), pick("200ms", "2s", "8s"))}
	target, carrier := "far", "far"
	if rng.IntN(3) == 0 {
		target, carrier = "inner", "box"
		lines = append(lines, "resource name=box guest=inner"+pick("", " kind=vm")+pick("", " stop=5s", " start=5s"))
	} else {
		lines = append(lines, "remote"+pick("", " reconnect=10s"))
	}
	lines = append(lines,
		"resource name=base prefer=node1"+pick("", " stop=4s"),
		"resource name=web prefer="+target+pick("", " after=base")+pick("", " stop=6s", " start=6s")+pick("", " failure-timeout=30s"),
		"resource name=app prefer=node2 after=web"+pick("", " stop=4s"),
		"resource name=db kind=promotable prefer="+target+pick("", " notify=yes")+pick("", " demote=5s", " promote=5s"))
	member := func() string {
		return pick("dc", "host:"+carrier, "host:"+carrier, fmt.Sprint("node", 1+rng.IntN(size)))
	}
	anyNode := func() string { return pick(member(), target) }
	var steps []string
	for range 1 + rng.IntN(2) {
		steps = append(steps, pick(
			"kill daemon="+pick("crmd", "crmd", "lrmd", "cibd")+" node="+member(),
			"kill daemon=lrmd node="+target,
			"power-off for="+pick("1s", "20s", "90s")+" node="+anyNode(),
			"power-off for="+pick("1s", "20s", "90s")+" node="+anyNode(),
			"partition for="+pick("3s", "10s", "40s")+" node="+anyNode(),
			"freeze for="+pick("2s", "10s")+" node="+anyNode(),
			"crash-service resource="+pick("web", "db", "base"),
			"fail-action resource=web action=stop how=error\ncrash-service resource=web",
		))
	}
	for range 1 + rng.IntN(3) {
		steps = append(steps, pick(
			"shutdown for="+pick("2s", "20s")+" node="+anyNode(), "shutdown for="+pick("2s", "20s")+" node="+target,
			"fence node="+member(), "maintenance for="+pick("3s", "20s"), "standby for=10s node="+anyNode(),
			"cleanup resource="+pick("web", "db"), "cleanup", "refresh", "refresh node="+anyNode(),
			"move resource=web to="+anyNode(), "disable for=10s resource="+pick("base", "web", "db"), "set resource=web",
		))
	}
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for i, step := range steps {
		if i > 0 {
			step += pick("", "", "", " on=stop", " on=start", " on=probe", " on=fence") +
				" after=" + pick("1ms", "30ms", "300ms", "1s", "3s", "7s", "30s")
		}
		lines = append(lines, step)
	}
	s, err := Parse(strings.Join(lines, "\n"))
	if err != nil {
		panic(err)
	}
	return s
}

// generateShutdownsAndLoss returns a scenario in which up to four nodes shut down and later return. Their absences
// overlap. In addition, at most one node is lost.
func generateShutdownsAndLoss(seed uint64) Scenario {
	rng := rand.New(rand.NewPCG(seed, 11))
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	size := 2 + rng.IntN(3)
	anyNode := func() string { return pick("dc", "host:web", fmt.Sprint("node", 1+rng.IntN(size))) }
	lines := []string{
		fmt.Sprintf("cluster nodes=%d timing=%d boot-time=%s no-quorum-policy=%s",
			size, seed, pick("2s", "6s", "20s"), pick("stop", "stop", "freeze", "demote")),
		"device kind=" + pick("switch", "switch", "strips", "reservation") + " time=" + pick("200ms", "3s", "12s") +
			pick("", "", " delay=10s"),
		"resource name=web stop=" + pick("100ms", "5s") + " start=" + pick("100ms", "5s"),
	}
	var steps []string
	for range 2 + rng.IntN(3) {
		steps = append(steps, "shutdown for="+pick("1s", "5s", "30s", "90s")+" node="+anyNode())
	}
	if rng.IntN(4) > 0 {
		steps = append(steps, pick("power-off", "partition", "freeze")+" for="+pick("2s", "8s", "40s")+" node="+anyNode())
	}
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for i, step := range steps {
		if i > 0 {
			step += pick("", "", "", " on=join", " on=stop") + " after=" + pick("1ms", "30ms", "300ms", "2s", "6s", "15s")
		}
		lines = append(lines, step)
	}
	s, err := Parse(strings.Join(lines, "\n"))
	if err != nil {
		panic(err)
	}
	return s
}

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
