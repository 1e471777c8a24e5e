// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"
)

// permutations returns one string for each possible order of the parts. Each string is the concatenation of the
// parts in that order.
func permutations(parts ...string) (all []string) {
	if len(parts) == 1 {
		return parts
	}
	for i, head := range parts {
		for _, tail := range permutations(slices.Delete(slices.Clone(parts), i, i+1)...) {
			all = append(all, head+tail)
		}
	}
	return all
}

func TestDependentOfGroupMemberRestartsWhenGroupRestarts(t *testing.T) {
	const group = "group b\n  primitive b1\n  primitive b2\n"
	for kind, a := range kindsOf("a", "params.x=1") {
		for _, member := range []string{"b1", "b2"} {
			t.Run(kind+"/"+member, func(t *testing.T) {
				for _, resources := range permutations(a, group, "primitive c\n") {
					root := settledStack(t, resources+"location lb b n1 10\nlocation lc c n2 10\n"+
						"order o1 "+topOf("a", kind)+" b\norder o2 "+member+" c")
					setValue(root, "ap-params-x", "2")
					g := afterResults(t, root).Result.Graph
					requireOrder(t, g, "stop c on n2", "stop "+member+" on n1")
					requireOrder(t, g, "start "+member+" on n1", "start c on n2")
				}
			})
		}
	}
}

func TestCloneStaysAtCloneMinWhileItsDependentCannotStop(t *testing.T) {
	for name, c := range map[string]struct {
		cutOff  func(*etree.Element, string)
		results []string
	}{
		"blocked":  {func(*etree.Element, string) {}, []string{"bp_stop_0@n1=1"}},
		"pending":  {awaitController, nil},
		"unfenced": {loseNodeAndQuorum, nil},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, "option no-quorum-policy=freeze\nclone a meta.clone-min=2\n  primitive ap\n"+
				"clone b\n  primitive bp "+blocksOnFailedStop+"\norder o a b")
			c.cutOff(root, "n1")
			banFrom(root, "a", "n2")
			requireBlocked(t, root, "stop ap on n2", c.results...)
		})
	}
}

func TestInstanceBeyondCloneMinCanStopDespiteABlockedDependent(t *testing.T) {
	root := settledStack(t, "node n3\nclone a meta.clone-min=2\n  primitive ap\n"+
		"primitive b "+blocksOnFailedStop+"\nlocation l b n1 10\norder o a b")
	banFrom(root, "a", "n2")
	if steps := runnableSteps(afterResults(t, root, "b_stop_0@n1=1").Result.Graph); !slices.Contains(steps, "stop ap on n2") {
		t.Errorf("the instance does not stop although two others remain: %q", steps)
	}
}

func TestBlockedDependentCausesNoRestartLoop(t *testing.T) {
	dependents := kindsOf("b", "")
	for _, meta := range []string{"", " meta.interleave=true"} {
		dependents["promoted"+meta] = "clone b meta.promotable=true" + meta + "\n  primitive db\n"
	}
	prerequisites := kindsOf("a", "params.x=1")
	prerequisites["clone-min"] = strings.Replace(prerequisites["cloned group"], "interleave=true", "clone-min=1", 1)
	prerequisites["clone-min of 2"] = strings.Replace(prerequisites["cloned group"], "interleave=true", "clone-min=2", 1)
	for aKind, a := range prerequisites {
		for bKind, b := range dependents {
			t.Run(aKind+"/"+bKind, func(t *testing.T) {
				first, action := topOf("a", aKind), "start"
				if strings.HasPrefix(bKind, "promoted") {
					action = "promote"
				}
				root := settledStack(t, a+b+"group c\n  primitive cp "+blocksOnFailedStop+"\nlocation l c n1 10\n"+
					"order o1 "+first+" c\norder o2 "+first+" "+topOf("b", bKind)+" then-action="+action)
				setValue(root, "ap-params-x", "2")
				rep := afterResults(t, root, "cp_stop_0@n1=1")
				for range 4 {
					rep = afterResults(t, rep.Output)
				}
				if steps := runnableSteps(rep.Result.Graph); len(steps) > 0 {
					t.Errorf("every transition repeats %q", steps)
				}
			})
		}
	}
}

// The scheduler must warn if a start is blocked because the resource cannot be probed on a node that has not joined
// yet.
func TestSchedulerWarnsWhenPendingNodeBlocksStart(t *testing.T) {
	for kind, a := range kindsOf("a", "meta.target-role=Stopped") {
		if kind == "bundle" || kind == "cloned group" {
			continue // these resources already have running instances, so the start does not wait for a probe
		}
		t.Run(kind, func(t *testing.T) {
			root := settledStack(t, a)
			awaitFirstJoin(root, "n2")
			setTargetRole(root, "ap", "Started")
			requireBlocked(t, root, "start ap")
		})
	}
}
