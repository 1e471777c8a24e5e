// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// minRediscovered is the minimum number of mutants that randomly generated scenarios must catch.
const minRediscovered = 20

// rediscoveringSeeds maps each mutant to a random seed. The seed's scenario fails with the mutant and passes without
// it. Entries become stale after any change to the generator, and after some changes to the product's timing. The test
// that uses this map therefore runs only in the full tier. docs/design/testing.md describes how to find a new seed.
var rediscoveringSeeds = map[string]uint64{
	"cib-of-the-last-node-restarts":                  1549,
	"controller-in-a-crash-loop":                     164,
	"controller-restarts-while-the-device-hangs":     4483,
	"empty-disks-boot-first":                         419,
	"failure-after-the-clock-was-set-back":           24,
	"fenced-once-and-left-in-maintenance":            536,
	"fencing-after-the-history-was-cleared":          1157,
	"former-majority-merges-with-an-isolated-writer": 251,
	"infinite-priority-and-failed-fencing":           327,
	"journal-misses-a-start":                         6610,
	"migration-is-interrupted":                       1291,
	"migration-target-shuts-down":                    309,
	"new-dc-during-a-demotion":                       165,
	"new-dc-during-a-long-start":                     68,
	"node-returns-without-a-watchdog":                145,
	"self-stop-after-a-refresh":                      105,
	"refresh-cancels-a-queued-stop":                  7906,
	"remote-node-lost-with-its-connection-host":      628,
	"remote-node-never-connects":                     646,
	"remote-node-shuts-down":                         117,
	"scheduler-stays-down":                           286,
	"stale-cib-boots-first":                          549,
	"stops-wait-in-the-queue":                        312,
	"watchdog-behind-a-one-way-link":                 240,
}

func TestRecordedSeedsRediscoverPastBugs(t *testing.T) {
	tier.RequireFull(t)
	program, count := buildMutants(t), 0
	for _, name := range slices.Sorted(maps.Keys(mutants)) {
		seed, ok := rediscoveringSeeds[name]
		if !ok {
			t.Logf("%s: no seed is known", name)
			continue
		}
		if failure := replayMutant(t, program, "", fmt.Sprint(seed)); failure != "" {
			t.Errorf("%s: seed %d fails without the mutant: %s", name, seed, failure)
			continue
		}
		failure := replayMutant(t, program, name, fmt.Sprint(seed))
		if failure == "" {
			t.Logf("%s: seed %d no longer finds it", name, seed)
			continue
		}
		count++
		t.Logf("%s: seed %d: %s", name, seed, failure)
	}
	t.Logf("random seeds rediscover %d of %d mutants", count, len(mutants))
	if count < minRediscovered {
		t.Errorf("want at least %d; search for new seeds", minRediscovered)
	}
}
