// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package soak

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// maxSteps is the maximum number of faults and actions in a random test round.
const maxSteps = 4

// A step is one fault or administrator action. Each kind of step uses only some of the
// fields.
type step struct {
	kind     string
	node     string
	resource string
	daemon   string
	after    time.Duration // delay from the beginning of the round
	hold     time.Duration // how long the fault lasts
}

// A round is a set of faults and administrator actions that overlap in time.
type round []step

// String returns the round in the form that parseScript reads.
func (r round) String() string {
	var steps []string
	for _, s := range r {
		steps = append(steps, fmt.Sprintf("%s node=%s resource=%s daemon=%s after=%v hold=%v",
			s.kind, s.node, s.resource, s.daemon, s.after, s.hold))
	}
	return strings.Join(steps, " & ")
}

func pick[T any](rng *rand.Rand, from []T) T { return from[rng.IntN(len(from))] }

// randomRound returns a random test round with at least one step. The overlap argument is the
// probability of adding each further step.
func randomRound(rng *rand.Rand, overlap float64) round {
	var r round
	var after time.Duration
	for len(r) == 0 || len(r) < maxSteps && rng.Float64() < overlap {
		r = append(r, step{
			kind:     pick(rng, slices.Sorted(maps.Keys(faultInjectors))),
			node:     pick(rng, layout.Nodes),
			resource: pick(rng, slices.Concat(layout.Chains...)),
			daemon:   pick(rng, daemons),
			after:    after,
			hold:     pick(rng, []time.Duration{1, 3, 8, 15}) * time.Second,
		})
		after += pick(rng, []time.Duration{0, 500, 1500, 4000, 8000}) * time.Millisecond
	}
	return r
}

// parseScript parses rounds separated by ";" whose steps are separated by "&".
func parseScript(script string) ([]round, error) {
	var rounds []round
	for text := range strings.SplitSeq(script, ";") {
		var r round
		for text := range strings.SplitSeq(text, "&") {
			s, err := parseStep(strings.Fields(text))
			if err != nil {
				return nil, fmt.Errorf("soak: step %q: %w", text, err)
			}
			r = append(r, s)
		}
		rounds = append(rounds, r)
	}
	return rounds, nil
}

func parseStep(words []string) (step, error) {
	if len(words) == 0 || faultInjectors[words[0]] == nil {
		return step{}, fmt.Errorf("a step must begin with one of %v", slices.Sorted(maps.Keys(faultInjectors)))
	}
	s := step{kind: words[0], node: "node1", resource: "web", daemon: "crmd", hold: 3 * time.Second}
	for _, word := range words[1:] {
		var err error
		switch key, value, _ := strings.Cut(word, "="); {
		case key == "node" && slices.Contains(layout.Nodes, value):
			s.node = value
		case key == "resource" && slices.Contains(slices.Concat(layout.Chains...), value):
			s.resource = value
		case key == "daemon" && slices.Contains(daemons, value):
			s.daemon = value
		case key == "after":
			s.after, err = time.ParseDuration(value)
		case key == "hold":
			s.hold, err = time.ParseDuration(value)
		default:
			err = fmt.Errorf("%q is not a known node, resource, daemon or time", word)
		}
		if err != nil {
			return step{}, err
		}
	}
	return s, nil
}
