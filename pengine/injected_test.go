// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// injectedBug describes a bug that is injected into a graph, and the invariant that must detect it.
type injectedBug struct {
	invariant                               string
	options, resources, constraints, states string
	fault                                   func(g *graph.Graph)
}

// historyXML returns an operation history as XML. It takes two arguments for each resource: the ID of the
// resource, and the name of its last successful operation.
func historyXML(pairs ...string) string {
	var b strings.Builder
	for i := 0; i+1 < len(pairs); i += 2 {
		fmt.Fprintf(&b, `<lrm_resource id="%[1]s" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="%[1]s_last_0" operation_key="%[1]s_%[2]s_0" operation="%[2]s" `+
			`transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="2" rc-code="0" op-status="0" interval="0"/></lrm_resource>`, pairs[i], pairs[i+1])
	}
	return b.String()
}

// runFirst returns a graph mutation. The mutation removes an action's inputs, so
// that the action runs before all others.
func runFirst(key string) func(g *graph.Graph) {
	return func(g *graph.Graph) {
		for i, s := range g.Synapses {
			if s.Actions[0].OperationKey == key {
				s.Inputs = nil
				g.Synapses = slices.Insert(slices.Delete(g.Synapses, i, i+1), 0, s)
				return
			}
		}
		panic("no action " + key)
	}
}

// insertAction returns a graph mutation. The mutation adds a resource action that
// runs before all others.
func insertAction(rsc, task, node string) func(g *graph.Graph) {
	return func(g *graph.Graph) {
		g.Synapses = slices.Insert(g.Synapses, 0, &graph.Synapse{ID: 1000, Actions: []*graph.Action{{
			Kind: graph.RscOp, ID: 1000, Operation: task, OperationKey: rsc + "_" + task + "_0", OnNode: node, OnNodeUUID: strings.TrimPrefix(node, "node"),
			Primitive: &graph.Primitive{ID: rsc, Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
		}}})
	}
}

const (
	plainA = `<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>`
	plainB = `<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>`
	bAfter = `<rsc_order id="o" first="a" then="b" kind="Mandatory"/>`
)

// TestInvariantsDetectInjectedBugs checks that each invariant fails for a graph that violates it.
func TestInvariantsDetectInjectedBugs(t *testing.T) {
	for name, p := range map[string]injectedBug{
		"an unmanaged resource is stopped": {
			invariant: "managed", resources: strings.Replace(plainA, "/>",
				`><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes></primitive>`, 1),
			states: historyXML("a", "start"), fault: insertAction("a", "stop", "node1"),
		},
		"a resource starts on a standby node":             {invariant: "node", resources: plainA, fault: insertAction("a", "start", "node3")},
		"a resource starts on a node that awaits fencing": {invariant: "node", resources: plainA, fault: insertAction("a", "start", "node4")},
		"a resource starts on a banned node": {
			invariant: "ban", resources: plainA,
			constraints: `<rsc_location id="l" rsc="a" node="node2" score="-INFINITY"/>`, fault: insertAction("a", "start", "node2"),
		},
		"a start does not wait for the stop elsewhere": {
			invariant: "once", resources: plainA, states: historyXML("a", "start"),
			constraints: `<rsc_location id="l" rsc="a" node="node1" score="-INFINITY"/>`, fault: runFirst("a_start_0"),
		},
		"a resource starts a second time": {invariant: "once", resources: plainA, states: historyXML("a", "start"), fault: insertAction("a", "start", "node1")},
		"a clone has too many instances": {
			invariant: "limit", states: historyXML("a", "start"), fault: insertAction("a", "start", "node2"),
			resources: `<clone id="c"><meta_attributes id="m"><nvpair id="m1" name="clone-max" value="1"/></meta_attributes>` + plainA + `</clone>`,
		},
		"an inactive instance is promoted": {
			invariant: "role", fault: insertAction("a", "promote", "node1"),
			resources: `<clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes>` + plainA + `</clone>`,
		},
		"an ordered start runs too early": {invariant: "order", resources: plainA + plainB, constraints: bAfter, fault: runFirst("b_start_0")},
		"an ordered stop runs too early": {
			invariant:   "order",
			options:     `<nvpair id="o2" name="stop-all-resources" value="true"/>`,
			resources:   plainA + plainB,
			constraints: bAfter,
			states:      historyXML("a", "start", "b", "start"),
			fault:       runFirst("a_stop_0"),
		},
		"a member of a group starts first": {invariant: "order", resources: `<group id="g">` + plainA + plainB + `</group>`, fault: runFirst("b_start_0")},
		"a resource starts without its colocation primary": {
			invariant: "colocation", resources: plainA + plainB,
			constraints: `<rsc_colocation id="l" rsc="b" with-rsc="a" score="INFINITY"/><rsc_location id="l2" rsc="a" node="node1" score="100"/>`,
			fault:       insertAction("b", "start", "node2"),
		},
		"a resource starts despite an anti-colocation": {
			invariant: "apart", resources: plainA + plainB, states: historyXML("a", "start"),
			constraints: `<rsc_colocation id="l" rsc="b" with-rsc="a" score="-INFINITY"/>`, fault: insertAction("b", "start", "node1"),
		},
		"a resource starts without its ticket": {
			invariant:   "ticket",
			resources:   plainA,
			constraints: `<rsc_ticket id="t" rsc="a" ticket="T"/>`,
			fault:       insertAction("a", "start", "node1"),
		},
		"a resource starts without quorum": {
			invariant: "quorum",
			resources: plainA,
			options:   `<nvpair id="q" name="no-quorum-policy" value="stop"/>`,
			fault:     insertAction("a", "start", "node1"),
		},
		"a node is overloaded": {
			invariant: "capacity", options: `<nvpair id="p" name="placement-strategy" value="utilization"/>`, fault: insertAction("a", "start", "node2"),
			resources: strings.Replace(plainA, "/>", `><utilization id="u"><nvpair id="u1" name="cpu" value="9"/></utilization></primitive>`, 1),
		},
		"two actions wait for each other": {invariant: "liveness", resources: plainA + plainB, fault: func(g *graph.Graph) {
			s := g.Synapses
			s[0].Inputs = append(s[0].Inputs, graph.Input{ActionID: s[1].Actions[0].ID})
			s[1].Inputs = append(s[1].Inputs, graph.Input{ActionID: s[0].Actions[0].ID})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			quorum := 1
			if p.invariant == "quorum" {
				quorum = 0
			}
			var nodes, states strings.Builder
			for i := 1; i <= 4; i++ {
				standby := ""
				if i == 3 {
					standby = nvpairsXML("instance_attributes", "s", "standby", "on")
				}
				fmt.Fprintf(&nodes, `<node id="%d" uname="node%d">%s%s</node>`, i, i, standby, nvpairsXML("utilization", fmt.Sprintf("u%d", i), "cpu", "8"))
				lrm := ""
				if i == 1 {
					lrm = `<lrm id="1"><lrm_resources>` + p.states + `</lrm_resources></lrm>`
				}
				fmt.Fprintf(&states, `<node_state id="%d" uname="node%d" in_ccm="%t" crmd="online" join="member" expected="member">%s</node_state>`,
					i, i, i != 4, lrm)
			}
			root := parse(t, fmt.Sprintf(`<cib have-quorum="%d" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">%s<nvpair id="o1" name="enable-startup-probes" value="false"/></cluster_property_set></crm_config>`+
				`<nodes>%s</nodes><resources><primitive id="fence" class="stonith" type="fence_dummy"/>%s</resources><constraints>%s</constraints></configuration><status>%s</status></cib>`,
				quorum, p.options, nodes.String(), p.resources, p.constraints, states.String()))
			res := schedule(t, document.Clone(root))
			if err := newWalk(document.Clone(root), unpack(t, root), res).run(); err != nil {
				t.Fatalf("the graph fails even without the injected bug: %v", err)
			}
			res = schedule(t, document.Clone(root))
			p.fault(res.Graph)
			err := newWalk(root, unpack(t, root), res).run()
			if err == nil || !strings.HasPrefix(err.Error(), "invariant "+p.invariant+":") {
				t.Fatalf("invariant %s did not detect the bug: %v", p.invariant, err)
			}
		})
	}
}

// This test checks the test helper compareWithCIB. The property tests keep their own model of which resources are
// active, and the helper compares that model with the CIB. The helper must return an error if the two disagree in
// either direction about whether a resource is active.
func TestMismatchBetweenModelAndCIBIsDetected(t *testing.T) {
	const text = `<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="fencing-enabled" value="false"/></cluster_property_set></crm_config>` +
		`<nodes><node id="1" uname="node1"/></nodes><resources>` + plainA + `</resources></configuration>` +
		`<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`
	root := parse(t, text)
	w := newWalk(root, unpack(t, root), schedule(t, root))
	if err := w.run(); err != nil {
		t.Fatal(err)
	}
	if err := w.compareWithCIB(unpack(t, root)); err != nil {
		t.Fatal(err)
	}
	if err := w.compareWithCIB(unpack(t, parse(t, text))); err == nil {
		t.Error("no error for a resource that is active only in the model")
	}
	delete(w.roles, placement{"a", "node1"})
	if err := w.compareWithCIB(unpack(t, root)); err == nil {
		t.Error("no error for a resource that is active only in the CIB")
	}
}
