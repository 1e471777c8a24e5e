// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test checks that the orderings recorded in the operation history never stall a
// transition. Each case generates a random configuration, deletes or renames some resources,
// and adds new order and location constraints for the remaining ones. The recorded orderings
// must not add a cycle to the graph, or make an action wait for an action that is missing from
// the graph.
func TestOrderingsOfDeletedResourcesNeverStallATransition(t *testing.T) {
	stalled := func(w waitingGraph) (count int) {
		for name := range w {
			if w.waits(name, name, map[string]bool{}) || w.waits(name, "", map[string]bool{}) {
				count++
			}
		}
		return count
	}
	for seed := range tier.Pick[uint64](100, 400) {
		rng := rand.New(rand.NewPCG(seed, 1))
		pick := func(list ...string) string { return list[rng.IntN(len(list))] }
		var before, after, history strings.Builder
		var oldIDs, newIDs []string
		for _, name := range []string{"a", "b", "c", "d"} {
			node, other := "n1", "n2"
			if rng.IntN(2) == 0 {
				node, other = other, node
			}
			options := pick("", "", "meta.allow-migrate=true")
			clone := pick("", "", "", "meta.notify=true", "meta.interleave=true", "meta.promotable=true meta.notify=true")
			define := func(b *strings.Builder, primitive string) string {
				if clone == "" {
					fmt.Fprintf(b, "primitive %s %s\n", primitive, options)
					return primitive
				}
				fmt.Fprintf(b, "clone %s-clone %s\n  primitive %s\n", name, clone, primitive)
				return name + "-clone"
			}
			oldIDs = append(oldIDs, define(&before, name))
			task := "start"
			if strings.Contains(clone, "promotable") {
				task = "promote"
			}
			fmt.Fprintf(&history, "ran %s %s %s\n", node, name, task)
			if clone != "" {
				fmt.Fprintf(&history, "ran %s %s start\n", other, name)
			} else {
				fmt.Fprintf(&history, "ran %s %s monitor rc=7 target=7\n", other, name)
			}
			current := pick("", name, name, name+"2")
			if current == "" {
				continue
			}
			id := define(&after, current)
			newIDs = append(newIDs, id)
			if rng.IntN(2) == 0 {
				fmt.Fprintf(&after, "location l%s %s %s -INFINITY\n", name, id, node)
			}
			if current != name && rng.IntN(2) == 0 {
				fmt.Fprintf(&history, "ran %s %s monitor\n", node, current)
			}
		}
		addOrders := func(b *strings.Builder, ids []string) {
			rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
			for i := 1; i < len(ids); i++ {
				fmt.Fprintf(b, "order o%d %s %s %s\n", i, ids[rng.IntN(i)], ids[i], pick("", "", "kind=Optional"))
			}
		}
		addOrders(&before, oldIDs)
		addOrders(&after, newIDs)
		recorded := prerequisitesIn(planWithPrerequisites(t, before.String(), nil, nil))
		text := after.String() + history.String()
		w := waitingGraphOf(planWithPrerequisites(t, text, recorded, nil))
		if stalled(w) > 0 && stalled(waitingGraphOf(planWithPrerequisites(t, text, nil, nil))) == 0 {
			t.Fatalf("seed %d: actions are stalled with the orders %v:\n%s%v", seed, recorded, text, w)
		}
	}
}
