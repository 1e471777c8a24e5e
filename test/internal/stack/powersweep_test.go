// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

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
