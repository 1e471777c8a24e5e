// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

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
