// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/simulate"
)

// replaceOrder removes the ordering constraint between resources "a" and "b", and adds the given constraint
// instead.
func (p *orderedPair) replaceOrder(xml string) {
	list := document.At(p.root, "configuration", "constraints")
	list.RemoveChild(document.ChildWith(list, "rsc_order", "id", "order"))
	list.AddChild(parse(p.t, xml))
}

// minimumOrders returns ordering constraints with require-all=false, by name. With each constraint, resource "b"
// needs only one of several prerequisites. The constraint named "set" has two prerequisites: resource "a", and the
// resource "off", which never runs. The constraint named "instances" is included only if "a" is a clone, and its
// prerequisites are the instances of "a".
func minimumOrders(a, b resourceKind) map[string]string {
	orders := map[string]string{"set": fmt.Sprintf(`<rsc_order id="order">
<resource_set id="any" sequential="false" require-all="false" action="%s"><resource_ref id="a"/><resource_ref id="off"/></resource_set>
<resource_set id="then" action="%s"><resource_ref id="b"/></resource_set></rsc_order>`, a.action, b.action)}
	if strings.HasPrefix(a.xml, "<clone") {
		orders["instances"] = fmt.Sprintf(
			`<rsc_order id="order" first="a" first-action="%s" then="b" then-action="%s" require-all="false"/>`, a.action, b.action)
	}
	return orders
}

func TestOrderingHoldsWithRequireAllFalse(t *testing.T) {
	off := pairClone("off", pairPrimitive("off1"), "promotable", "true", "target-role", "Stopped")
	for i, a := range resourceKinds("a") {
		for j, b := range resourceKinds("b") {
			if (i+j)%tier.Pick(4, 1) != 0 {
				continue
			}
			for style, order := range minimumOrders(a, b) {
				t.Run(a.name+"/"+b.name+"/"+style, func(t *testing.T) {
					settled := newOrderedPair(t, b.xml+a.xml+off+pairPrimitive("c"), a.action, b.action, beforeFirst)
					settled.replaceOrder(order)
					settled.settle()
					for name, trigger := range orderTriggers(a, b) {
						t.Run(name, func(t *testing.T) {
							p := &orderedPair{t, document.Clone(settled.root), settled.needed, settled.dependent}
							trigger(p)
							p.settle()
						})
					}
				})
			}
		}
	}
}

func TestDependentKeepsRunningWhileEnoughInstancesRemain(t *testing.T) {
	p := newOrderedPair(t, pairClone("a", pairGroup("ag", "a"), "clone-min", "2")+pairPrimitive("b"), "start", "start", "")
	p.settle()
	p.failOnFirstNode("a1")
	if w := p.transition(); w.took("b_stop") {
		t.Errorf("b was stopped:\n%s", strings.Join(w.trace, "\n"))
	}
}

// This test checks that a dependent resource does not restart merely because some clone instances can never start.
//
// The ordering is: first clone "c", then the interleaved clone "a", then resource "b". Clone
// "c" is started or promoted on only one node, so "a" cannot start on the other nodes. The
// scheduler nevertheless plans those blocked starts in every transition. Resource "b" must
// keep running.
func TestDependentsKeepRunningWhenInstanceCannotStart(t *testing.T) {
	for action, meta := range map[string][]string{"start": {"clone-max", "1"}, "promote": {"promotable", "true"}} {
		for name, instance := range map[string]string{"primitive": pairPrimitive("a1"), "group": pairGroup("ag", "a")} {
			for _, b := range resourceKinds("b") {
				t.Run(action+"/"+name+"/"+b.name, func(t *testing.T) {
					p := newOrderedPair(t, pairClone("c", pairPrimitive("c1"), meta...)+
						pairClone("a", instance, "interleave", "true")+b.xml, "start", b.action,
						strings.Replace(beforeFirst, `then="a"`, `then="a" first-action="`+action+`" then-action="start"`, 1))
					setTransient(simulate.NodeState(p.root, "node1", ""), "master-c1", "10")
					p.ban("b")
					p.settle()
				})
			}
		}
	}
}

// This test checks that a parameter change on an unmanaged resource does not cause a restart loop. The unmanaged
// resource is a member of the cloned group "a". Resource "b" is ordered after the clone, and must not restart in
// every transition.
func TestEditingAnUnmanagedResourceCausesNoRestartLoop(t *testing.T) {
	p := newOrderedPair(t, pairClone("a", pairGroup("ag", "a"))+pairPrimitive("b"), "start", "start", "")
	p.settle()
	member := document.ByID(p.root, "primitive", "a2")
	setPair(member, "meta_attributes", "a2-meta", "is-managed", "false")
	setPair(member, "instance_attributes", "a2-params", "fake", "1")
	p.settle()
}

func TestAsymmetricalOrderingBlocksInterleavedClone(t *testing.T) {
	for name, instance := range map[string]string{"primitive": pairPrimitive("b1"), "group": pairGroup("bg", "b")} {
		for _, action := range []string{"start", "promote"} {
			t.Run(name+"/"+action, func(t *testing.T) {
				p := newOrderedPair(t, pairClone("a", pairPrimitive("a1"))+
					pairClone("b", instance, "interleave", "true", "promotable", "true"), "start", action, "")
				p.replaceOrder(`<rsc_order id="order" first="a" then="b" then-action="` + action + `" symmetrical="false"/>`)
				p.disableFirst()
				for range 2 {
					p.transition()
				}
			})
		}
	}
}

func TestMembersOfPromotedGroupChangeRolesInOrder(t *testing.T) {
	const group = "clone c meta.promotable=true\n  group g\n    primitive p op.monitor=9s,role=Promoted,on-fail=demote\n" +
		"    primitive q op.monitor=9s,role=Promoted\nlocation l c n2 -INFINITY\nran n1 p promote\nran n1 q promote\n"
	for name, c := range map[string]struct{ cluster, want string }{
		"the first member is demoted": {"ran n1 p monitor interval=9s rc=9 target=8\n", "demote q n1"},
		"the last member fails while an order restarts the group": {
			"primitive x op.monitor=10s\norder o x c\nran n2 x start\nran n2 x monitor interval=10s rc=1\n" +
				"ran n1 q monitor interval=9s rc=9 target=8\n", "promote p n1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if ops := plannedOperations(t, "", group+c.cluster); !slices.Contains(ops, c.want) {
				t.Errorf("%q is missing from %q", c.want, ops)
			}
		})
	}
}
