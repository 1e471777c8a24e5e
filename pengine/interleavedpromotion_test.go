// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a promote-then-promote ordering constraint never stops the dependent clone. The promotion
// of clone "b" is ordered after the promotion of clone "a". Once both clones are promoted, the test changes the
// configuration so that "a" cannot be promoted. The constraint only forbids the promoted role of "b", so "b" must
// not be stopped.
func TestDependentCloneKeepsRunningAfterPrerequisiteIsDemoted(t *testing.T) {
	for _, interleave := range []string{"false", "true"} {
		for _, edit := range []string{"promoted-max=0", "promotable=false"} {
			t.Run("interleave="+interleave+"/"+edit, func(t *testing.T) {
				p := newOrderedPair(t, pairClone("a", pairPrimitive("a1"), "promotable", "true")+
					pairClone("b", pairPrimitive("b1"), "promotable", "true", "interleave", interleave), "promote", "promote", "")
				p.settle()
				name, value, _ := strings.Cut(edit, "=")
				setPair(document.ByID(p.root, "clone", "a"), "meta_attributes", "a-meta", name, value)
				for range 2 {
					if steps := strings.Join(p.transition().trace, "\n"); strings.Contains(steps, "b1_stop") || strings.Contains(steps, "b1:0_stop") {
						t.Errorf("b was stopped:\n%s", steps)
					}
				}
			})
		}
	}
}

// This test checks that an ordering between two interleaved promotable clones still holds when the administrator
// sets promotable=false on one or both of the clones.
func TestInterleavedOrderingHoldsAfterPromotionIsDisabled(t *testing.T) {
	for _, a := range []string{"primitive", "group"} {
		for _, b := range []string{"primitive", "group"} {
			for _, actions := range []string{"promote-start", "promote-promote", "start-promote"} {
				for _, edited := range []string{"a", "b", "ab"} {
					for _, also := range []string{"nothing", "standby", "disable"} {
						t.Run(strings.Join([]string{a, b, actions, edited, also}, "/"), func(t *testing.T) {
							clone := func(id, kind string) string {
								child := pairPrimitive(id + "1")
								if kind == "group" {
									child = pairGroup(id+"g", id)
								}
								return pairClone(id, child, "promotable", "true", "interleave", "true")
							}
							first, then, _ := strings.Cut(actions, "-")
							p := newOrderedPair(t, clone("a", a)+clone("b", b), first, then, "")
							p.settle()
							for id := range strings.SplitSeq(edited, "") {
								setPair(document.ByID(p.root, "clone", id), "meta_attributes", id+"-meta", "promotable", "false")
							}
							switch also {
							case "standby":
								p.standby()
							case "disable":
								p.disableFirst()
							}
							p.settle()
						})
					}
				}
			}
		}
	}
}
