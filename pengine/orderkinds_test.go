// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// An orderedPair is a three-node cluster with a mandatory ordering constraint: first resource "a", then
// resource "b". Both resources prefer node1, and are promoted there if they are promotable.
type orderedPair struct {
	t    *testing.T
	root *etree.Element
	// These two fields describe the ordering constraint. Resource "b" may have the role
	// "dependent" only while resource "a" has the role "needed" on some node.
	needed, dependent status.Role
}

func pairPrimitive(id string, meta ...string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Stateful">%s`+
		`<operations><op id="%[1]s-monitor" name="monitor" interval="10s"/></operations></primitive>`,
		id, nvpairsXML("meta_attributes", id+"-meta", meta...))
}

func pairGroup(id, prefix string, meta ...string) string {
	return `<group id="` + id + `">` + pairPrimitive(prefix+"1", meta...) + pairPrimitive(prefix+"2", meta...) + `</group>`
}

func pairClone(id, child string, meta ...string) string {
	return `<clone id="` + id + `">` + nvpairsXML("meta_attributes", id+"-meta", meta...) + child + `</clone>`
}

// newOrderedPair returns a cluster in which nothing runs yet. The last argument holds extra
// constraints, which are placed before the ordering constraint in the CIB.
func newOrderedPair(t *testing.T, resources, firstAction, thenAction, more string) *orderedPair {
	var nodes, states string
	for i := 1; i <= 3; i++ {
		score := fmt.Sprint(10 - i)
		nodes += fmt.Sprintf(`<node id="%d" uname="node%[1]d">%s</node>`, i,
			nvpairsXML("instance_attributes", fmt.Sprint("n", i), "master-a1", score, "master-b1", score))
		states += fmt.Sprintf(`<node_state id="%d" uname="node%[1]d" in_ccm="true" crmd="online" join="member" expected="member"/>`, i)
	}
	root := parse(t, fmt.Sprintf(`<cib crm_feature_set="3.20.5" validate-with="pacemaker-4.0" epoch="1" num_updates="0"
admin_epoch="0" have-quorum="1" dc-uuid="3"><configuration><crm_config>%s</crm_config><nodes>%s</nodes>
<resources><primitive id="fence" class="stonith" type="fence_dummy"/>%s</resources><constraints>%s
<rsc_order id="order" first="a" first-action="%s" then="b" then-action="%s"/>
<rsc_location id="prefer-a" rsc="a" node="node1" score="50"/><rsc_location id="prefer-b" rsc="b" node="node1" score="50"/>
</constraints></configuration><status>%s</status></cib>`,
		nvpairsXML("cluster_property_set", "options", "dc-version", "2.1.5-quorate"),
		nodes, resources, more, firstAction, thenAction, states))
	roles := map[string]status.Role{"start": status.RoleStarted, "promote": status.RolePromoted}
	return &orderedPair{t, root, roles[firstAction], roles[thenAction]}
}

// transition executes one transition, and checks after each action that the ordering constraint holds.
func (p *orderedPair) transition() *walk {
	p.t.Helper()
	w := newWalk(p.root, unpack(p.t, p.root), schedule(p.t, p.root))
	w.invariants = []invariant{{"order", func(w *walk, _ *graph.Action, _ *status.Resource) string { return p.violation(w) }}}
	if err := w.run(); err != nil {
		p.t.Fatal(err)
	}
	if why := p.violation(w); why != "" {
		p.t.Fatalf("%s\nsteps:\n%s", why, strings.Join(w.trace, "\n"))
	}
	return w
}

// settle executes transitions until only pseudo actions are left.
func (p *orderedPair) settle() {
	p.t.Helper()
	for range maxTransitionsToStabilize + 1 {
		synapses := p.transition().g.Synapses
		if !slices.ContainsFunc(synapses, func(s *graph.Synapse) bool { return s.Actions[0].Kind != graph.PseudoEvent }) {
			return
		}
	}
	p.t.Fatal("the cluster does not become stable")
}

// isFirstAvailable reports whether resource "a" currently satisfies the ordering constraint. Every primitive in
// "a" must have the required role. If "a" is a clone, there must be one node on which all of its primitives have
// that role. If "a" is a group, the primitives may be on different nodes, because group members migrate one at a
// time.
func (p *orderedPair) isFirstAvailable(w *walk) bool {
	completeOn := func(nodes ...string) bool {
		return !slices.ContainsFunc(w.primitivesOf("a"), func(r *status.Resource) bool {
			return !slices.ContainsFunc(nodes, func(n string) bool { return w.roles[placement{historyName(r), n}] >= p.needed })
		})
	}
	if w.c.FindResource("a", status.MatchExact).Variant == status.Group {
		return completeOn("node1", "node2", "node3")
	}
	return completeOn("node1") || completeOn("node2") || completeOn("node3")
}

func (p *orderedPair) violation(w *walk) string {
	if p.isFirstAvailable(w) {
		return ""
	}
	for at, role := range w.roles {
		if strings.HasPrefix(at.rsc, "b") && role >= p.dependent {
			return fmt.Sprintf("%s is %s on %s although a is %s nowhere", at.rsc, role, at.node, p.needed)
		}
	}
	return ""
}

func (p *orderedPair) disableFirst() {
	for e := range document.Children(document.At(p.root, "configuration", "resources"), "") {
		if document.ID(e) == "a" {
			setPair(e, "meta_attributes", "a-meta", "target-role", "Stopped")
		}
	}
}

func (p *orderedPair) ban(id string) {
	document.Add(document.At(p.root, "configuration", "constraints"), "rsc_location",
		"id", "ban", "rsc", id, "node", "node1", "score", "-INFINITY")
}

func TestMigrationOfDependentWaitsForPrerequisite(t *testing.T) {
	for name, b := range map[string]string{
		"primitive": pairPrimitive("b", "allow-migrate", "true"),
		"group":     pairGroup("b", "b", "allow-migrate", "true"),
		"clone":     pairClone("b", pairPrimitive("b1", "allow-migrate", "true"), "clone-max", "1"),
	} {
		t.Run(name, func(t *testing.T) {
			p := newOrderedPair(t, pairPrimitive("a")+b, "start", "start",
				`<rsc_colocation id="beside" rsc="b" with-rsc="a" score="INFINITY"/>`)
			p.settle()
			setTransient(simulate.NodeState(p.root, "node1", ""), "standby", "true")
			p.settle()
		})
	}
}

func TestInstanceIsDemotedBeforePrerequisiteStops(t *testing.T) {
	for name, a := range map[string]string{"primitive": pairPrimitive("a"), "clone": pairClone("a", pairPrimitive("a1"))} {
		t.Run(name, func(t *testing.T) {
			p := newOrderedPair(t, a+pairClone("b", pairPrimitive("b1"), "promotable", "true"), "start", "promote", "")
			p.settle()
			p.disableFirst()
			p.settle()
		})
	}
}

func TestDependentIsStoppedWhileRequiredInstanceMoves(t *testing.T) {
	for action, meta := range map[string][]string{"promote": {"promotable", "true"}, "start": {"clone-max", "1"}} {
		t.Run(action, func(t *testing.T) {
			p := newOrderedPair(t, pairClone("a", pairPrimitive("a1"), meta...)+pairPrimitive("b"), action, "start", "")
			p.settle()
			p.ban("a")
			p.settle()
		})
	}
}

// This test checks a resource that depends on a clone with a single instance. The resource must be stopped while that
// instance restarts. The ordering is: first resource "c", then clone "a", then resource "b". Clone "a" has only one
// started or promoted instance, and "b" runs on a different node than that instance. The test makes "c" fail, which
// restarts "a". Resource "b" must not be active during that restart.
//
// The test is repeated for every order in which the three resources can appear in the configuration.
func TestDependentIsStoppedWhileRequiredInstanceRestarts(t *testing.T) {
	for action, meta := range map[string][]string{"promote": {"promotable", "true"}, "start": {"clone-max", "1"}} {
		for _, sequence := range []string{"abc", "acb", "bac", "bca", "cab", "cba"} {
			for _, then := range []string{"start", action} {
				t.Run(action+"/"+sequence+"/"+then, func(t *testing.T) {
					xml := map[byte]string{'a': pairClone("a", pairPrimitive("a1"), meta...), 'b': pairPrimitive("b"), 'c': pairPrimitive("c")}
					p := newOrderedPair(t, xml[sequence[0]]+xml[sequence[1]]+xml[sequence[2]], action, "start",
						`<rsc_order id="c-first" first="c" then="a" first-action="start" then-action="`+then+`"/>`+
							`<rsc_location id="prefer-c" rsc="c" node="node1" score="50"/>`)
					p.ban("b")
					p.settle()
					p.failOnFirstNode("c")
					p.settle()
				})
			}
		}
	}
}

func TestOnlyFailedMemberOfUnorderedGroupRestarts(t *testing.T) {
	a := `<group id="a">` + nvpairsXML("meta_attributes", "a-meta", "ordered", "false") + pairPrimitive("a1") + pairPrimitive("a2") + `</group>`
	p := newOrderedPair(t, a+pairPrimitive("b"), "start", "start", "")
	p.settle()
	p.failOnFirstNode("a2")
	if w := p.transition(); w.took("a1_stop") {
		t.Errorf("a1 was stopped:\n%s", strings.Join(w.trace, "\n"))
	}
}

func TestOrderingHoldsWhenMemberOfPromotedGroupFails(t *testing.T) {
	p := newOrderedPair(t, pairClone("a", pairGroup("ag", "a"), "promotable", "true")+
		pairClone("b", pairPrimitive("b1"), "promotable", "true"), "promote", "promote", "")
	p.settle()
	if err := injectEvents(p.root, simulate.Injections{Ops: []string{"a2_monitor_10000@node1=1"}}); err != nil {
		t.Fatal(err)
	}
	p.settle()
}

func TestOptionalOrderingDoesNotHideMandatoryOrdering(t *testing.T) {
	p := newOrderedPair(t, pairPrimitive("a")+pairPrimitive("b"), "start", "start",
		`<rsc_order id="optional" first="a" then="b" kind="Optional"/>`)
	p.disableFirst()
	p.settle()
}

func TestClusterSettlesWithFewerInstancesThanCloneMin(t *testing.T) {
	p := newOrderedPair(t, pairClone("a", pairPrimitive("a1"), "clone-min", "2")+pairGroup("b", "b"), "start", "start", "")
	p.settle()
	p.disableFirst()
	p.settle()
}
