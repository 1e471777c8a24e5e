// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "math/rand/v2"

// GenerateRestarts takes a scenario from another generator and adds clean restarts of executors to it. Unlike a crash, a
// clean restart erases the results of finished operations.
func GenerateRestarts(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 13))} //nolint:gosec // a seed must be repeatable
	var s Scenario
	for _, l := range oneOf(g, Generate, Generate, GenerateFailures, GenerateUnmanaged)(g.rng.Uint64()) {
		if l.Verb == "resource" {
			g.resources, g.resource = append(g.resources, l), l.text("name", "")
		}
		s = append(s, l)
		if _, isStep := stepTable()[l.Verb]; isStep && g.percent(40) {
			s = append(s, Line{Verb: "restart-lrmd"}.
				withArg("node", oneOf(g, "dc", "it", "host:"+g.anyResource(), "host:"+g.anyResource())).
				withArg("after", oneOf(g, "10ms", "200ms", "1s", "3s")))
		}
	}
	return s
}
