// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// A control is a variant that lacks the trigger of the bug. It helps to understand a failure, but finds none.
var controlName = regexp.MustCompile(`\bcontrol\b`)

// sample returns the variants of a test that the current tier runs. The full tier runs all of them, and the quick tier
// runs the last one that is not a control. Every loop over simulation runs goes through sample, so that a test costs
// about one run in the quick tier, however many variants it has.
func sample[T any](variants []T) []T {
	if tier.IsFull() {
		return variants
	}
	for i, v := range slices.Backward(variants) {
		if !controlName.MatchString(fmt.Sprint(v)) {
			return variants[i : i+1]
		}
	}
	return nil
}

// sampleMap is like [sample] for variants with names.
func sampleMap[T any](variants map[string]T) map[string]T {
	chosen := map[string]T{}
	for _, name := range sample(slices.Sorted(maps.Keys(variants))) {
		chosen[name] = variants[name]
	}
	return chosen
}

// sampleRange is like [sample] for the numbers from first to last. The quick tier takes the middle one, because such a
// range usually surrounds a critical moment.
func sampleRange(first, last, step int) []int {
	var all []int
	for n := first; n <= last; n += step {
		all = append(all, n)
	}
	return sample(slices.Concat(all[len(all)/2+1:], all[:len(all)/2+1]))
}

// sampleTimings is like [sample] for the given number of seeds for the random delays.
func sampleTimings(count int) []int { return sampleRange(0, count-1, 1) }

// sampleSeeds is like [sample] for the given number of seeds of a generator. The flags -first and -seeds select others.
func sampleSeeds(count int) []uint64 {
	var seeds []uint64
	for seed := *firstSeed; len(seeds) < max(count, *seedCount); seed++ {
		seeds = append(seeds, seed)
	}
	if *seedCount > 0 {
		return seeds[:*seedCount]
	}
	return sample(seeds)
}

// runInFullTier runs a control as a subtest, except in the quick tier.
func runInFullTier(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	if tier.IsFull() {
		t.Run(name, test)
	}
}
