// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "math/rand/v2"

// GenerateDegraded takes a scenario from another generator and changes it so that every monitor reports a running
// service as degraded. A degraded result is not a failure, so the cluster must treat the result like a success.
func GenerateDegraded(seed uint64) Scenario {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 12))} //nolint:gosec // a seed must be repeatable
	s := oneOf(g, Generate, GenerateOptions, GenerateUnmanaged, GenerateRoutine, GenerateFailures)(g.rng.Uint64())
	for i, l := range s {
		if l.Verb == "resource" {
			s[i] = l.withArg("degraded", "yes")
		}
	}
	return s
}
