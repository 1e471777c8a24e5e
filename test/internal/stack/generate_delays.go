// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// GenerateDelays takes a scenario from another generator and gives some of its operations a
// start delay. A delayed operation waits in the executor, so faults and commands often arrive
// after the operation has been requested but before it runs.
func GenerateDelays(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 14))} //nolint:gosec // a seed must be repeatable
	s := oneOf(g, Generate, Generate, GenerateOptions, GenerateFailures, GenerateUnmanaged)(g.rng.Uint64())
	for i, l := range s {
		if l.Verb == "resource" && g.percent(75) {
			s[i] = l.withArg("start-delay", oneOf(g, "1s", "4s", "15s")).
				withArg("start-delay-of", oneOf(g, "monitor", "monitor", "start", "start", "monitor,start", "start,promote",
					"stop,demote", "migrate_to,migrate_from,start"))
		}
	}
	return s
}

// startDelayAttr returns the start-delay attribute of an operation, or "" if it has none.
func (r *resource) startDelayAttr(action string) string {
	if !slices.Contains(strings.Split(r.line.text("start-delay-of", ""), ","), action) {
		return ""
	}
	return fmt.Sprintf(` start-delay="%s"`, r.line.text("start-delay", "0"))
}
