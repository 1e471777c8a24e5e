// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

func stateOfNode(root *etree.Element, node string) *etree.Element {
	return document.ChildWith(document.Child(root, "status"), "node_state", "uname", node)
}

// awaitController marks a node as pending: it is a cluster member, but its controller is not online yet.
func awaitController(root *etree.Element, node string) {
	for name, value := range map[string]string{"crmd": "offline", "join": "down", "expected": "down"} {
		document.Set(stateOfNode(root, node), name, value)
	}
}

// awaitFirstJoin marks a node as pending and erases its history, as after a restart of the whole cluster.
func awaitFirstJoin(root *etree.Element, node string) {
	awaitController(root, node)
	state := stateOfNode(root, node)
	document.Unset(state, "expected")
	state.Child = nil
}

func loseNodeAndQuorum(root *etree.Element, node string) {
	document.Set(stateOfNode(root, node), "in_ccm", "false")
	document.Set(root, "have-quorum", "0")
}

func setTargetRole(root *etree.Element, id, role string) {
	r := root.FindElement("configuration/resources//*[@id='" + id + "']")
	if pair := r.FindElement("meta_attributes/nvpair[@name='target-role']"); pair != nil {
		document.Set(pair, "value", role)
		return
	}
	document.Add(document.Add(r, "meta_attributes", "id", id+"-role"), "nvpair", "id", id+"-target", "name", "target-role", "value", role)
}

// requireBlocked checks that the next transition has no runnable step that begins with the given text, and that
// the scheduler warns about blocked actions.
func requireBlocked(t *testing.T, root *etree.Element, step string, results ...string) {
	t.Helper()
	res := afterResults(t, root, results...).Result
	steps := runnableSteps(res.Graph)
	if slices.ContainsFunc(steps, func(s string) bool { return strings.HasPrefix(s, step) }) {
		t.Errorf("%q is not blocked: %q", step, steps)
	} else if !strings.Contains(strings.Join(res.Warnings, "\n"), "blocked") {
		t.Errorf("%q is blocked without a warning: %q", step, res.Warnings)
	}
}

// A resource must not stop while one of its dependents may be running on an unreachable node. The test covers nodes
// that are pending, unprobed, or lost and not yet fenced.
func TestUnreachableDependentKeepsPrerequisiteRunning(t *testing.T) {
	for kind, dependent := range map[string]string{
		"primitive":      "primitive b\nlocation l b n1 10\norder o a b",
		"clone":          "clone b\n  primitive bp\norder o a b",
		"cloned group":   "clone b\n  group bg\n    primitive bp\n    primitive bq\norder o a b",
		"promoted role":  "clone b meta.promotable=true\n  primitive db\norder o a b then-action=promote",
		"promoted group": "clone b meta.promotable=true\n  group bg\n    primitive db\n    primitive drbd\norder o a b then-action=promote",
	} {
		for name, cutOff := range map[string]func(*etree.Element, string){
			"pending": awaitController, "unprobed": awaitFirstJoin, "unfenced": loseNodeAndQuorum,
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				root := settledStack(t, "option no-quorum-policy=freeze\nprimitive a\nlocation la a n2 10\n"+dependent)
				cutOff(root, "n1")
				setTargetRole(root, "a", "Stopped")
				requireBlocked(t, root, "stop a on n2")
			})
		}
	}
}

func TestLossOfQuorumStopsCloneAndItsPrerequisite(t *testing.T) {
	root := settledStack(t, "primitive ap\nlocation l ap n2 10\nclone b\n  primitive bp\norder o ap b")
	loseNodeAndQuorum(root, "n1")
	steps := runnableSteps(afterResults(t, root).Result.Graph)
	if !slices.Contains(steps, "stop bp on n2") || !slices.Contains(steps, "stop ap on n2") {
		t.Errorf("the resources on n2 do not stop: %q", steps)
	}
}

func TestPromotionWaitsForProbeOnPendingNode(t *testing.T) {
	root := settledStack(t, "clone c meta.promotable=true\n  primitive db")
	awaitFirstJoin(root, "n1")
	requireBlocked(t, root, "promote db")
}

// This test checks that failover of the Promoted role does not wait for a probe on the pending node n3. Node n1,
// which ran the promoted instance, is lost. The instance on n2 can be promoted without that probe, because the
// scheduler already knows where the promoted instance ran.
func TestPendingNodeDoesNotDelayFailoverOfPromotedRole(t *testing.T) {
	root := settledStack(t, "node n3\nclone c meta.promotable=true\n  primitive db")
	awaitFirstJoin(root, "n3")
	document.Set(stateOfNode(root, "n1"), "in_ccm", "false")
	if steps := runnableSteps(afterResults(t, root).Result.Graph); !slices.Contains(steps, "promote db on n2") {
		t.Errorf("db is not promoted: %q", steps)
	}
}

func TestBlockedStopPreventsDependentStart(t *testing.T) {
	for aKind, a := range kindsOf("a", blocksOnFailedStop) {
		for bKind, b := range kindsOf("b", "meta.target-role=Stopped") {
			if aKind == "bundle" || bKind == "bundle" {
				continue // a failed stop in a container is recovered by stopping the container
			}
			config := a + strings.ReplaceAll(b, "n1", "n2") + "order o " + topOf("a", aKind) + " " + topOf("b", bKind) +
				" first-action=stop then-action=start"
			prepare := func(t *testing.T) *etree.Element {
				root := settledStack(t, config)
				setTargetRole(root, topOf("a", aKind), "Stopped")
				setTargetRole(root, "bp", "Started")
				return root
			}
			step := "start bp"
			if strings.Contains(b, "interleave") && strings.HasPrefix(a, "clone") {
				step += " on n1" // the order applies to each node separately
			}
			t.Run(aKind+"/"+bKind+"/blocked", func(t *testing.T) { requireBlocked(t, prepare(t), step, "ap_stop_0@n1=1") })
			t.Run(aKind+"/"+bKind+"/pending", func(t *testing.T) {
				root := prepare(t)
				awaitController(root, "n1")
				requireBlocked(t, root, step)
			})
		}
	}
}

func TestBlockedDemotionPreventsDependentPromotion(t *testing.T) {
	root := settledStack(t, `clone a meta.promotable=true
  primitive drbd op.demote=0,on-fail=block
clone b meta.promotable=true meta.target-role=Unpromoted
  primitive db
order o a b first-action=demote then-action=promote`)
	setTargetRole(root, "a", "Unpromoted")
	setTargetRole(root, "b", "Started")
	requireBlocked(t, root, "promote db", "drbd_demote_0@n1=1")
}

// This test checks that the Promoted role does not move while a dependent of that role might be running on the
// pending node n3. The demotion must wait for the dependent, and no other instance may be promoted in the
// meantime.
func TestDemotionWaitsIfADependentMightRunOnAPendingNode(t *testing.T) {
	for name, cutOff := range map[string]func(*etree.Element, string){"pending": awaitController, "unprobed": awaitFirstJoin} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, "node n3\n"+promotableDB+
				"clone b\n  primitive bp\nlocation l c n3 -INFINITY\norder o c b first-action=promote then-action=start")
			cutOff(root, "n3")
			setValue(root, "status-2-master-db", "1000")
			requireBlocked(t, document.Clone(root), "demote db")
			requireBlocked(t, root, "promote db")
		})
	}
}
