// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// graphFor returns the next graph of a Quorate cluster that is described in terse notation.
func graphFor(t *testing.T, text string) *graph.Graph {
	t.Helper()
	root, err := terse.CIB("option dc-version=2.1.5-quorate fencing-enabled=false\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	return graphOfCIB(t, root)
}

func graphOfCIB(t *testing.T, root *etree.Element) *graph.Graph {
	t.Helper()
	res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return res.Graph
}

// addressOfPrimary defines an IP address resource, with the constraints that usually tie it to a PostgreSQL primary.
const addressOfPrimary = `primitive ip op.monitor=10s
order up c ip first-action=promote then-action=start symmetrical=false kind=Mandatory
order down c ip first-action=demote then-action=stop symmetrical=false kind=Mandatory
colocation with ip c INFINITY with-rsc-role=Promoted
`

func TestStopDoesNotWaitForCompletedDemotion(t *testing.T) {
	for name, c := range map[string]struct{ config, node string }{
		"clone":        {"clone c meta.promotable=true\n  " + monitoredDB, "n1"},
		"notified":     {"clone c meta.promotable=true meta.notify=true\n  " + monitoredDB, "n1"},
		"cloned group": {"clone c meta.promotable=true\n  group g\n    " + monitoredDB, "n1"},
		"bundle":       {"bundle c podman.promoted-max=1" + twoReplicas + "\n  " + monitoredDB, "c-1"},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, c.config+"\n"+addressOfPrimary)
			setValue(root, "status-1-master-db", "-1")
			requireOrder(t, graphOfCIB(t, root), "demote db on "+c.node, "stop ip on n1")
			failed := afterResults(t, document.Clone(root), "db_demote_0@"+c.node+"=1").Result.Graph
			if name != "bundle" { // a bundle's container is stopped instead
				requireOrder(t, failed, "stop db on "+c.node, "stop ip on n1")
			}
			root = interruptAfter(t, root, "db_demote_0")
			requireOrder(t, graphOfCIB(t, root), "stop ip on n1", "start ip on n2")
			setValue(root, "status-2-master-db", "-1")
			if steps := runnableSteps(graphOfCIB(t, root)); !slices.Contains(steps, "stop ip on n1") {
				t.Errorf("ip keeps running without a promoted instance: %q", steps)
			}
		})
	}
}

func TestStopDoesNotWaitForResourceThatHasStopped(t *testing.T) {
	for kind, first := range kindsOf("a", "meta.target-role=Stopped") {
		t.Run(kind, func(t *testing.T) {
			root := settledStack(t, first+"primitive b\nlocation l b n1 10\n"+
				"order o "+topOf("a", kind)+" b first-action=stop then-action=stop symmetrical=false")
			banFrom(root, "b", "n1")
			requireOrder(t, graphOfCIB(t, root), "stop b on n1", "start b on n2")
		})
	}
}

func TestNodeShutdownWaitsForLocalProbes(t *testing.T) {
	for kind, config := range kindsOf("a", "") {
		t.Run(kind, func(t *testing.T) {
			g := graphFor(t, "node n1\nnode n2 transient.shutdown=1\n"+config)
			var shutdown *graph.Synapse
			for _, s := range g.Synapses {
				if s.Actions[0].Operation == "do_shutdown" {
					shutdown = s
				}
			}
			if shutdown == nil {
				t.Fatal("n2 does not shut down")
			}
			for _, s := range g.Synapses {
				a := s.Actions[0]
				awaited := slices.ContainsFunc(shutdown.Inputs, func(in graph.Input) bool { return in.ActionID == a.ID })
				if a.Operation == "monitor" && awaited != (a.OnNode == "n2" && len(s.Inputs) == 0) {
					t.Errorf("the shutdown waits for %s on %s: %v", a.OperationKey, a.OnNode, awaited)
				}
			}
		})
	}
}

func TestNoInstanceStartsOnNodeWithBlockedInstance(t *testing.T) {
	root := settledStack(t, "node n3 transient.master-db=1\nclone c meta.promotable=true\n"+
		"  primitive db op.monitor=10s,on-fail=block op.monitor=11s,role=Promoted")
	setValue(root, "n1-attrs-standby", "on")
	root = afterResults(t, root).Output
	rep := afterResults(t, root, "db_monitor_10000@n3=1")
	if steps := runnableSteps(rep.Result.Graph); len(steps) > 0 {
		t.Errorf("db is blocked on n3, but the graph has %q", steps)
	}
}

func TestNoInstanceStartsWhereFailedInstanceCannotStop(t *testing.T) {
	root := settledStack(t, "clone c meta.interleave=true\n  primitive dlm op.monitor=10s\n"+
		"clone d meta.interleave=true\n  primitive fs op.monitor=10s,on-fail=block\norder o c d\ncolocation with d c INFINITY")
	setValue(root, "n1-attrs-standby", "on")
	root = afterResults(t, root).Output
	root = afterResults(t, root, "fs_monitor_10000@n2=1").Output
	setValue(root, "n1-attrs-standby", "off")
	setValue(root, "defaults-resource-stickiness", "0")
	if steps := runnableSteps(afterResults(t, root, "dlm_monitor_10000@n2=1").Result.Graph); slices.Contains(steps, "start dlm on n2") {
		t.Errorf("dlm starts on n2 without having stopped there: %q", steps)
	}
}

func TestResourceIsStoppedOnTargetOfFailedMigration(t *testing.T) {
	const history = `node n1
node n2
node n3
primitive vm meta.allow-migrate=true
ran n2 vm monitor rc=7
ran n3 vm monitor rc=7
ran n1 vm migrate_to rc=1 id=vm_migrate_to_0 migrate_source=n1 migrate_target=n2 op-sequence=1 last-rc-change=1799999990
ran n1 vm stop op-sequence=2 last-rc-change=1799999991
`
	for _, next := range []string{"n1", "n2", "n3"} {
		t.Run(next, func(t *testing.T) {
			config := history + "location l vm " + next + " INFINITY\n"
			requireOrder(t, graphFor(t, config), "stop vm on n2", "start vm on "+next)
			steps := runnableSteps(graphFor(t, config+"ran n2 vm stop op-sequence=2 last-rc-change=1799999992"))
			if !slices.Equal(steps, []string{"start vm on " + next}) {
				t.Errorf("vm has stopped on both nodes and only has to start: %q", steps)
			}
		})
	}
	// In this last case, vm has been recovered on the migration's target, n2. A refresh has then replaced the
	// history of vm on n2 with a probe result. The scheduler must leave vm running.
	if steps := runnableSteps(graphFor(t, history+"location l vm n2 10\nran n2 vm monitor rc=0")); len(steps) > 0 {
		t.Errorf("vm is healthy on n2, but the graph has %q", steps)
	}
}

// This test checks that the resource "a" keeps running while its dependent b might still be active. The dependent
// has failed to stop on n2, which is lost and cannot be fenced.
func TestPrerequisiteKeepsRunningForDependentOnLostNode(t *testing.T) {
	root, err := terse.CIB(`option dc-version=2.1.5-quorate
quorum 0
node n1
node n2 lost
primitive fence stonith:fence_ipmilan
primitive a
clone c
  primitive b
order o a c
ran n1 a start
ran n1 b stop
ran n2 b stop rc=5`)
	if err != nil {
		t.Fatal(err)
	}
	if steps := runnableSteps(graphOfCIB(t, root)); slices.Contains(steps, "stop a on n1") {
		t.Errorf("a stops although b may still run on n2: %q", steps)
	}
}

func TestOrderingsApplyToMultiplyActiveResources(t *testing.T) {
	const unexpected = " meta.multiple-active=stop_unexpected op.monitor=10s"
	for name, config := range map[string]string{
		"group":         "group g\n  primitive a" + unexpected + "\n  primitive b" + unexpected + "\nlocation l g n1 10",
		"order":         "primitive a" + unexpected + "\nprimitive b" + unexpected + "\norder o a b\nlocation l a n1 10\nlocation m b n1 10",
		"order a group": "primitive a" + unexpected + "\ngroup g\n  primitive b" + unexpected + "\norder o a g\nlocation l a n1 10\nlocation m g n1 10",
	} {
		t.Run(name+"/prerequisite fails", func(t *testing.T) {
			g := afterResults(t, settledStack(t, config), "a_monitor_10000@n1=1", "b_monitor_0@n2=0").Result.Graph
			requireOrder(t, g, "stop b on n1", "stop a on n1")
			requireOrder(t, g, "start a on n1", "start b on n1")
		})
		t.Run(name+"/prerequisite stops", func(t *testing.T) {
			root := settledStack(t, config)
			document.Add(document.ByID(root, "meta_attributes", "a-meta"), "nvpair", "id", "off", "name", "target-role", "value", "Stopped")
			requireOrder(t, afterResults(t, root, "b_monitor_0@n2=0").Result.Graph, "stop b on n1", "stop a on n1")
		})
		t.Run(name+"/expected copy fails", func(t *testing.T) {
			g := afterResults(t, settledStack(t, config), "a_monitor_10000@n1=1", "a_monitor_0@n2=0").Result.Graph
			requireOrder(t, g, "start a on n1", "start b on n1")
		})
		t.Run(name+"/nothing fails", func(t *testing.T) {
			g := afterResults(t, settledStack(t, config), "a_monitor_0@n2=0", "b_monitor_0@n2=0").Result.Graph
			if steps := runnableSteps(g); len(steps) != 2 || !slices.Contains(steps, "stop a on n2") || !slices.Contains(steps, "stop b on n2") {
				t.Errorf("only the copies on n2 have to stop: %q", steps)
			}
		})
	}
}
