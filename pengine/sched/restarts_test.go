// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

const (
	monitoredDB = "primitive db op.monitor=10s op.monitor=11s,role=Promoted meta.container-attribute-target=host"
	twoReplicas = " podman.image=i podman.replicas=2 network.control-port=9999"
)

// findSynapse returns the synapse of a step in the form "stop vm on n1", or nil.
func findSynapse(g *graph.Graph, step string) *graph.Synapse {
	for _, s := range g.Synapses {
		if slices.Contains(stackSteps(&graph.Graph{Synapses: []*graph.Synapse{s}}), step) {
			return s
		}
	}
	return nil
}

// requireOrder fails the test unless the graph runs both steps, and the second waits for the first.
func requireOrder(t *testing.T, g *graph.Graph, first, then string) {
	t.Helper()
	if steps := runnableSteps(g); !slices.Contains(steps, first) || !slices.Contains(steps, then) {
		t.Fatalf("want %q and %q, got %q", first, then, steps)
	}
	omitted := findSynapse(g, first)
	rest := slices.DeleteFunc(slices.Clone(g.Synapses), func(s *graph.Synapse) bool { return s == omitted })
	if slices.Contains(runnableSteps(&graph.Graph{Synapses: rest}), then) {
		t.Errorf("%q does not wait for %q", then, first)
	}
}

func setValue(root *etree.Element, id, value string) {
	document.Set(document.ByID(root, "nvpair", id), "value", value)
}

func TestPromotionWaitsForDemotionOfPartlyPromotedGroup(t *testing.T) {
	restart := []string{"db_demote_0@n1=0", "db_stop_0@n1=0", "db_start_0@n1=0"}
	for i, last := range restart {
		t.Run(last, func(t *testing.T) {
			root := settledStack(t, "clone c meta.promotable=true\n  group g\n    primitive drbd\n    primitive db")
			setValue(root, "status-2-master-drbd", "1000")
			requireOrder(t, afterResults(t, root, restart[:i+1]...).Result.Graph, "demote drbd on n1", "promote drbd on n2")
		})
	}
}

func TestInstanceIsPromotedAgainAfterPrerequisiteRestart(t *testing.T) {
	for name, c := range map[string]struct{ config, node string }{
		"clone":        {"clone c meta.promotable=true\n  " + monitoredDB, "n1"},
		"notified":     {"clone c meta.promotable=true meta.notify=true\n  " + monitoredDB, "n1"},
		"cloned group": {"clone c meta.promotable=true\n  group g\n    primitive drbd\n    " + monitoredDB, "n1"},
		"bundle":       {"bundle c podman.promoted-max=1" + twoReplicas + "\n  " + monitoredDB, "c-1"},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, c.config+"\nprimitive disk op.monitor=10s\nlocation l disk n1 10\norder o disk c")
			g := afterResults(t, root, "disk_monitor_10000@n1=1").Result.Graph
			requireOrder(t, g, "start db on "+c.node, "promote db on "+c.node)
			for _, when := range []string{"pre", "post"} {
				sent := slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool {
					return s.Actions[0].Attr("CRM_meta_notify_type") == when && s.Actions[0].Kind == graph.RscOp &&
						s.Actions[0].Attr("CRM_meta_notify_operation") == "promote"
				})
				if name == "notified" && !sent {
					t.Errorf("the %s-promote notification is missing", when)
				}
			}
		})
	}
}

func TestUnmanagedInstanceIsMonitoredInCurrentRole(t *testing.T) {
	root := settledStack(t, "option no-quorum-policy=demote\nclone c meta.promotable=true\n  "+monitoredDB+" meta.is-managed=true")
	setValue(root, "db-meta-is-managed", "false")
	document.Set(root, "have-quorum", "0")
	for _, s := range afterResults(t, root).Result.Graph.Synapses {
		if a := s.Actions[0]; a.Primitive != nil && a.Primitive.ID == "db" {
			t.Errorf("the monitors of db change: %s %s on %s", a.Operation, a.OperationKey, a.OnNode)
		}
	}
}

func TestBundledResourceCannotRestartWithoutItsAsymmetricalPrerequisite(t *testing.T) {
	root := settledStack(t, "bundle b"+twoReplicas+"\n  "+monitoredDB+"\nprimitive disk\norder o disk b symmetrical=false")
	banFrom(root, "disk", "n1", "n2")
	_, root = runTransition(t, root)
	steps := runnableSteps(afterResults(t, root, "db_monitor_10000@b-0=1").Result.Graph)
	if !slices.Equal(steps, []string{"stop db on b-0"}) {
		t.Errorf("db has to stop on b-0 and stay stopped: %q", steps)
	}
}

func TestDependentDoesNotMigrateWhileABundledResourceRestarts(t *testing.T) {
	for _, interrupted := range []bool{false, true} {
		root := settledStack(t, "bundle b"+twoReplicas+"\n  primitive db params.x=1\n"+
			"primitive vm meta.allow-migrate=true\nlocation l vm n1 10\norder o b vm")
		banFrom(root, "vm", "n1")
		if interrupted {
			root = interruptAfter(t, root, "vm_migrate_to_0")
		}
		setValue(root, "db-params-x", "2")
		g := afterResults(t, root).Result.Graph
		requireOrder(t, g, "stop vm on n1", "stop db on b-0")
		requireOrder(t, g, "start db on b-0", "start vm on n2")
	}
}

func TestPartlyPromotedGroupIsDemotedBeforePrerequisiteStops(t *testing.T) {
	root := settledStack(t, "clone c meta.promotable=true\n  group g\n    primitive drbd\n    primitive db\n"+
		"primitive disk\norder o disk c then-action=promote")
	banFrom(root, "disk", "n1", "n2")
	banFrom(root, "c", "n1", "n2")
	g := afterResults(t, root, "db_demote_0@n1=0", "db_stop_0@n1=0").Result.Graph
	requireOrder(t, g, "demote drbd on n1", "stop disk on n2")
}

func TestMovedReplicaIsNotMonitoredInOldRole(t *testing.T) {
	root := settledStack(t, "node n3\nbundle b podman.promoted-max=1"+twoReplicas+"\n  "+monitoredDB+" params.x=1\n"+
		"location l1 b n1 10\nlocation l2 b n2 5")
	setValue(root, "n1-attrs-standby", "on")
	setValue(root, "db-params-x", "2")
	g := afterResults(t, root).Result.Graph
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Operation == "monitor" && a.OperationKey == "db_monitor_11000" && findSynapse(g, "promote db on "+a.OnNode) == nil {
			t.Errorf("%s runs on %s, where db is not promoted", a.OperationKey, a.OnNode)
		}
	}
}

func TestGroupIsDemotedInOrderDespiteStoppedMember(t *testing.T) {
	root := settledStack(t, "clone c meta.promotable=true\n  group g\n    primitive drbd\n    primitive mid\n    primitive db")
	setValue(root, "status-2-master-drbd", "1000")
	g := afterResults(t, root, "mid_demote_0@n1=0", "mid_stop_0@n1=0").Result.Graph
	requireOrder(t, g, "demote db on n1", "demote drbd on n1")
}
