// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"flag"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// Many tests repeat a scenario with different seeds, timings or settings. The full tier runs all of these variants.
// The quick tier runs one. The test's name selects it, so that the tests together still cover the different settings.

// parallel runs a test in parallel with the others, unless the run is to end at the first failure. That flag does not
// stop tests that have already called [testing.T.Parallel].
func parallel(t *testing.T) {
	if flag.Lookup("test.failfast").Value.String() != "true" {
		t.Parallel()
	}
}

// variantsBelow returns the numbers from 0 to n-1 that the current tier runs.
func variantsBelow[N int | uint64](t *testing.T, n N) iter.Seq[N] {
	return func(yield func(N) bool) {
		chosen := N(crc32.ChecksumIEEE([]byte(t.Name()))) % n
		for i := N(0); i < n; i++ {
			if (i == chosen || tier.IsFull()) && !yield(i) {
				return
			}
		}
	}
}

// controlName matches the text of a variant that lacks the decisive ingredient of its scenario.
var controlName = regexp.MustCompile(`\bcontrol\b|^false$`)

// variants returns the elements that the current tier runs, with their indexes. The quick tier runs no control.
func variants[E any](t *testing.T, list []E) iter.Seq2[int, E] {
	var indexes []int
	for i, e := range list {
		if tier.IsFull() || !controlName.MatchString(fmt.Sprint(e)) {
			indexes = append(indexes, i)
		}
	}
	if len(indexes) == 0 {
		t.Fatalf("no variant to run among %v", list)
	}
	return func(yield func(int, E) bool) {
		for i := range variantsBelow(t, len(indexes)) {
			if !yield(indexes[i], list[indexes[i]]) {
				return
			}
		}
	}
}

// namedVariants is like [variants] for the entries of a map.
func namedVariants[K comparable, V any](t *testing.T, m map[K]V) iter.Seq2[K, V] {
	names := slices.SortedFunc(maps.Keys(m), func(a, b K) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return func(yield func(K, V) bool) {
		for _, name := range variants(t, names) {
			if !yield(name, m[name]) {
				return
			}
		}
	}
}
