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

// The instance of db on n1 has crashed and lost its history. Its start must wait until the dependent instance on n1 has
// stopped or been demoted, because a plan that is made after that start finds nothing wrong.
func TestInterleavedDependentEndsBeforeLostInstanceStarts(t *testing.T) {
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

// A bundle must run and be promoted if its promoted role is colocated with a clone that runs on all nodes.
func TestInterleavedBundleRunsWhenItsPromotedRoleIsColocatedWithClone(t *testing.T) {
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

// The promoted role of top is colocated with that of box, which is on n1. After a ban from n1, top must not be promoted
// on n2 unless db is promoted too.
func TestPromotedRoleStaysWithPromotedReplica(t *testing.T) {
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

// The instance of db on n2 restarts. That must not repeat the promotion of drbd on n1.
func TestColocatedInstanceIsNotPromotedAgainWithoutDemotion(t *testing.T) {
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
