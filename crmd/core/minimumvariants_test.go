// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// The known limits say that a mandatory colocation of two clones keeps their instances paired despite clone-min. That must
// also hold if the colocation points the other way, or if its set has a third clone between the two.
func TestAnyMandatoryColocationKeepsAnOrderWithAMinimumInterleaved(t *testing.T) {
	for name, colocation := range map[string]string{
		"reversed": `<rsc_colocation id="beside" rsc="stores" with-rsc="apps" score="INFINITY"/>`,
		"set": `<rsc_colocation id="beside" score="INFINITY"><resource_set id="all">
<resource_ref id="stores"/><resource_ref id="helpers"/><resource_ref id="apps"/></resource_set></rsc_colocation>`,
	} {
		for kind, minimum := range map[string]string{"control": "clone-min=0", "clone-min": "clone-min=2"} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				l := layout{basicLayout: basicLayout{
					resources: cloneXML("stores", plainXML("clstore"), "interleave=true", minimum) +
						cloneXML("helpers", plainXML("clhelper"), "interleave=true") + cloneXML("apps", plainXML("clapp"), "interleave=true"),
					constraints: orderXML("stores", "apps") + colocation,
					needs:       chainOf(true, "clstore", "clapp"),
				}}
				c := newCluster(t, 1, 3, l.config())
				w := watchLayout(c, l)
				w.kill("clstore", c.nodes[0])
				c.runFor(time.Minute)
				if w.checkSettled(); len(w.broken) > 0 {
					t.Error(w.story())
				}
			})
		}
	}
}

// An asymmetrical order only delays a start, even if its first set has require-all=false.
func TestAsymmetricalOrderAfterASetThatDoesNotRequireAllStopsNothing(t *testing.T) {
	for kind, all := range map[string]string{"control": "true", "require-all=false": "false"} {
		t.Run(kind, func(t *testing.T) {
			l := layout{basicLayout: basicLayout{
				resources: plainXML("one") + plainXML("two") + plainXML("app"),
				constraints: `<rsc_order id="order" symmetrical="false"><resource_set id="paths" sequential="false" require-all="` + all + `">
<resource_ref id="one"/><resource_ref id="two"/></resource_set><resource_set id="then"><resource_ref id="app"/></resource_set></rsc_order>`,
			}}
			c := newCluster(t, 1, 3, l.config())
			w := watchLayout(c, l)
			c.modifyElement(plainXML("one", "target-role=Stopped"))
			c.modifyElement(plainXML("two", "target-role=Stopped"))
			c.runFor(time.Minute)
			if c.runningOn("app") == "" {
				t.Errorf("app has stopped\n%s", w.story())
			}
		})
	}
}

// Three instances run and one is promoted. A resource that an order without sets places after the promotion must start, or the
// scheduler must warn that it never can.
func TestOrderAfterPromotionWithCloneMinIsSatisfiedOrWarns(t *testing.T) {
	for kind, minimum := range map[string]string{"control": "clone-min=0", "clone-min": "clone-min=2"} {
		t.Run(kind, func(t *testing.T) {
			l := layout{basicLayout: basicLayout{
				resources:   cloneXML("dbs", statefulXML("cldb"), "promotable=true", minimum) + plainXML("app"),
				constraints: orderXML("dbs+", "app"),
			}}
			c := newCluster(t, 1, 3, l.config())
			watchLayout(c, l)
			c.runFor(time.Minute)
			if _, reply := runScheduler(c.dc().root.Copy(), c.time().Wall); c.runningOn("app") == "" && len(reply.Warnings) == 0 {
				t.Error("app is stopped, and the scheduler gives no warning")
			}
		})
	}
}
