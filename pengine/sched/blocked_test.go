// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// runnableSteps is like [stackSteps], but leaves out the actions that would wait forever.
func runnableSteps(g *graph.Graph) []string {
	part, done := graph.Graph{}, map[int]bool{}
	for range g.Synapses {
		for _, s := range g.Synapses {
			if id := s.Actions[0].ID; !done[id] && !slices.ContainsFunc(s.Inputs, func(in graph.Input) bool { return !done[in.ActionID] }) {
				done[id], part.Synapses = true, append(part.Synapses, s)
			}
		}
	}
	return stackSteps(&part)
}

// kindsOf returns one test configuration for each kind of resource, such as a group, clone or bundle. Each
// resource contains a primitive that has the given attributes. The primitive's ID is the id argument followed by
// "p".
func kindsOf(id, attrs string) map[string]string {
	p := "primitive Xp " + attrs + "\n"
	kinds := map[string]string{
		"first member": "group X\n  " + p + "  primitive Xq\n",
		"last member":  "group X\n  primitive Xq\n  " + p,
		"clone":        "clone X\n  " + p,
		"interleaved":  "clone X meta.interleave=true meta.notify=true\n  " + p,
		"cloned group": "clone X meta.interleave=true\n  group Xg\n    primitive Xq\n    " + p,
		"bundle":       "bundle X podman.image=i podman.replicas=2 network.control-port=9999\n  " + p,
	}
	for name, text := range kinds {
		kinds[name] = strings.ReplaceAll(text+"location prefer-X X n1 10\n", "X", id)
	}
	kinds["primitive"] = strings.ReplaceAll(p+"location prefer-X Xp n1 10\n", "X", id)
	return kinds
}

// topOf returns the ID by which constraints refer to a resource from [kindsOf].
func topOf(id, kind string) string {
	if kind == "primitive" {
		return id + "p"
	}
	return id
}

func banFrom(root *etree.Element, id string, nodes ...string) {
	for _, n := range nodes {
		document.Add(document.At(root, "configuration", "constraints"), "rsc_location",
			"id", "ban-"+id+n, "rsc", id, "node", n, "score", "-INFINITY")
	}
}

const blocksOnFailedStop = "op.stop=0,on-fail=block"

func TestPrerequisiteOfBlockedResourceKeepsRunning(t *testing.T) {
	for aKind, a := range kindsOf("a", "") {
		for bKind, b := range kindsOf("b", blocksOnFailedStop) {
			if bKind == "bundle" {
				continue // a failed stop in a container is recovered by stopping the container
			}
			t.Run(aKind+"/"+bKind, func(t *testing.T) {
				first := topOf("a", aKind)
				root := settledStack(t, a+b+"group base\n  primitive disk\norder o1 base "+first+"\norder o2 "+first+" "+topOf("b", bKind))
				banFrom(root, "base", "n1", "n2")
				steps := runnableSteps(afterResults(t, root, "bp_stop_0@n1=1").Result.Graph)
				for _, step := range []string{"ap on n1", "aq on n1", "ap on a-0", "a-podman-0", "a-0", "disk"} {
					if hasStep(steps, "stop "+step) {
						t.Errorf("%s stops under the blocked resource: %q", step, steps)
					}
				}
			})
		}
	}
}

func TestPrerequisiteOfBlockedResourceStaysPromoted(t *testing.T) {
	for kind, b := range kindsOf("b", blocksOnFailedStop) {
		if kind == "bundle" {
			continue
		}
		t.Run(kind, func(t *testing.T) {
			root := settledStack(t, b+"clone a meta.promotable=true\n  primitive drbd\n"+
				"order o a "+topOf("b", kind)+" first-action=promote then-action=start")
			document.Set(document.ByID(root, "nvpair", "n1-attrs-standby"), "value", "on")
			steps := runnableSteps(afterResults(t, root, "bp_stop_0@n1=1").Result.Graph)
			if hasStep(steps, "demote drbd") || hasStep(steps, "stop drbd") || hasStep(steps, "promote drbd") {
				t.Errorf("drbd changes its role under the blocked resource: %q", steps)
			}
		})
	}
}

func TestBlockedInstanceDoesNotBlockStopsOnOtherNodes(t *testing.T) {
	root := settledStack(t, kindsOf("a", "op.monitor=10s")["interleaved"]+kindsOf("b", blocksOnFailedStop)["interleaved"]+"order o a b")
	document.Set(document.ByID(root, "nvpair", "n1-attrs-standby"), "value", "on")
	steps := runnableSteps(afterResults(t, root, "bp_stop_0@n1=1", "ap_monitor_10000@n2=1").Result.Graph)
	slices.Sort(steps)
	want := []string{"start ap on n2", "start bp on n2", "stop ap on n2", "stop bp on n2"}
	if steps = slices.DeleteFunc(steps, func(s string) bool { return strings.Contains(s, "fence") }); !slices.Equal(steps, want) {
		t.Errorf("got %q, want %q", steps, want)
	}
}
