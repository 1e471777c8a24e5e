// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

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
