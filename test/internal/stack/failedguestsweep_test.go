// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"strings"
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
