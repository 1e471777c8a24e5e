// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

const (
	roleMonitors    = " op.monitor=10s op.monitor=11s,role=Promoted meta.container-attribute-target=host\n"
	twoInstances    = "clone box\n  primitive db op.monitor=10s\n"
	promotableTop   = "clone top meta.promotable=true\n  primitive drbd" + roleMonitors
	topBundleOption = "bundle top podman.image=i network.control-port=9998 podman.replicas=2 podman.promoted-max=1 "
)

// This test checks that an interleaved dependent is stopped or demoted before its crashed prerequisite starts
// again. The instance of db on n1 has crashed, and its history has been erased. The instance of drbd on n1 is
// ordered after db. The start of db must wait for the stop or demotion of drbd. If db started first and the
// transition were interrupted, the next plan would see both resources running and would leave drbd alone.
func TestInterleavedDependentStopsBeforePrerequisiteRecovers(t *testing.T) {
	const order, promotionOrder = "order o box top", "order o box top then-action=promote"
	const clone = "clone top meta.interleave=true\n  primitive drbd\n"
	const promotable = "clone top meta.interleave=true meta.promotable=true\n  primitive drbd" + roleMonitors
	bundle := dbBundle("podman.replicas=2", "")
	for name, c := range map[string]struct{ config, node, want string }{
		"control: clone after clone":     {twoInstances + clone + order, "n1", "stop"},
		"control: promotion after clone": {twoInstances + promotable + promotionOrder, "n1", "demote"},
		"clone after bundle":             {bundle + clone + order, "box-0", "stop"},
		"promotion after bundle":         {bundle + promotable + promotionOrder, "box-0", "demote"},
		"bundle's promotion after clone": {
			twoInstances + topBundleOption + "meta.interleave=true\n  primitive drbd" + roleMonitors + promotionOrder, "n1", "demote",
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, root := stepsUntilStable(t, settledStack(t, c.config))
			history := root.FindElement("status/node_state[@uname='" + c.node + "']//lrm_resource[@id='db']")
			history.Parent().RemoveChild(history)
			g := afterResults(t, root, "db_monitor_0@"+c.node+"=7").Result.Graph
			inputs, pending, awaited := map[int][]int{}, []int{}, map[int]bool{}
			end := -1
			for _, s := range g.Synapses {
				a := s.Actions[0]
				for _, in := range s.Inputs {
					inputs[a.ID] = append(inputs[a.ID], in.ActionID)
				}
				switch {
				case a.Primitive == nil:
				case a.Primitive.ID == "db" && a.Operation == "start":
					pending = append(pending, a.ID)
				case a.Primitive.ID == "drbd" && a.Operation == c.want:
					end = a.ID
				}
			}
			for ; len(pending) > 0; pending = pending[1:] {
				if id := pending[0]; !awaited[id] {
					awaited[id], pending = true, append(pending, inputs[id]...)
				}
			}
			if !awaited[end] {
				t.Errorf("the start of db does not wait for the %s of drbd: %q", c.want, stackSteps(g))
			}
		})
	}
}

// This test adds a colocation that is already satisfied, and checks that the scheduler plans no actions. The promoted
// role of the bundle "top" is colocated with a clone that runs on all nodes. The bundle must keep running and stay
// promoted, even if it is interleaved.
func TestSatisfiedColocationDoesNotDisturbPromotedBundle(t *testing.T) {
	for name, option := range map[string]string{"control: not interleaved": "", "interleaved": "meta.interleave=true"} {
		t.Run(name, func(t *testing.T) {
			_, root := stepsUntilStable(t, settledStack(t, twoInstances+topBundleOption+option+"\n  primitive drbd"+roleMonitors))
			document.Add(document.Section(root, "constraints"), "rsc_colocation",
				"id", "c", "rsc", "top", "rsc-role", "Promoted", "with-rsc", "box", "score", "INFINITY")
			if steps, _ := stepsUntilStable(t, root); len(steps) > 0 {
				t.Errorf("a colocation that already holds causes these actions: %q", steps)
			}
		})
	}
}

// This test checks a colocation between two promoted roles when the primary resource is a bundle. The promoted
// role of the clone "top" (primitive drbd) is colocated with the promoted role of the bundle "box" (primitive db).
// Both are promoted on n1. The test then bans the promoted role of "top" from n1. The scheduler must not promote
// drbd on n2 unless it also promotes db there.
func TestColocatedCloneIsPromotedOnlyWhereBundleIsPromoted(t *testing.T) {
	for name, primary := range map[string]string{
		"control: clone": "clone box meta.promotable=true\n  primitive db" + roleMonitors,
		"bundle":         dbBundle("podman.replicas=2 podman.promoted-max=1", "op.monitor=11s,role=Promoted"),
	} {
		t.Run(name, func(t *testing.T) {
			_, root := stepsUntilStable(t, settledStack(t, primary+promotableTop+
				"colocation c top box INFINITY rsc-role=Promoted with-rsc-role=Promoted"))
			document.Add(document.Section(root, "constraints"), "rsc_location",
				"id", "ban", "rsc", "top", "node", "n1", "role", "Promoted", "score", "-INFINITY")
			if steps, _ := stepsUntilStable(t, root); hasStep(steps, "promote drbd on n2") && !hasStep(steps, "promote db") {
				t.Errorf("drbd is promoted beside an unpromoted instance of db: %q", steps)
			}
		})
	}
}

// This test checks that the scheduler does not repeat the promotion of an instance that is already promoted. The
// promotion of drbd is ordered after the clone of db, and drbd is promoted on n1. The instance of db on n2 then
// fails and restarts. The resulting transition must not promote drbd unless it also demotes drbd.
func TestPromotedInstanceIsNotPromotedAgain(t *testing.T) {
	for name, colocation := range map[string]string{"control: no colocation": "", "colocation": "colocation c top box INFINITY"} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, twoInstances+promotableTop+"order o box top then-action=promote\n"+colocation)
			steps := runnableSteps(afterResults(t, root, "db_monitor_10000@n2=7").Result.Graph)
			if hasStep(steps, "promote drbd") && !hasStep(steps, "demote drbd") {
				t.Errorf("drbd is promoted again without a demotion: %q", steps)
			}
		})
	}
}
