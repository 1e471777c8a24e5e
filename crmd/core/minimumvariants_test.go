// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that an order constraint between two clones stays interleaved despite clone-min, as long as the
// clones have any kind of mandatory colocation. This behavior is promised in docs/operations/limits.md. In the
// subtest "reversed", the prerequisite clone is colocated with the dependent clone, which is the opposite of the
// usual direction. In the subtest "set", the colocation is a resource set that lists a third clone between the two
// clones.
func TestColocatedClonesStayInterleavedDespiteCloneMin(t *testing.T) {
	parallel(t)
	for name, colocation := range namedVariants(t, map[string]string{
		"reversed": `<rsc_colocation id="beside" rsc="stores" with-rsc="apps" score="INFINITY"/>`,
		"set": `<rsc_colocation id="beside" score="INFINITY"><resource_set id="all">
<resource_ref id="stores"/><resource_ref id="helpers"/><resource_ref id="apps"/></resource_set></rsc_colocation>`,
	}) {
		for kind, minimum := range namedVariants(t, map[string]string{"control": "clone-min=0", "clone-min": "clone-min=2"}) {
			t.Run(name+"/"+kind, func(t *testing.T) {
				l := layout{
					resources: cloneXML("stores", plainXML("clstore"), "interleave=true", minimum) +
						cloneXML("helpers", plainXML("clhelper"), "interleave=true") + cloneXML("apps", plainXML("clapp"), "interleave=true"),
					constraints: orderXML("stores", "apps") + colocation,
					needs:       chainOf(true, "clstore", "clapp"),
				}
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

// This test checks that stopping all prerequisites of an asymmetrical order leaves the dependent resource running,
// even if the prerequisites are a resource set with require-all=false. Such an order only delays the start of the
// dependent resource.
func TestAsymmetricalResourceSetDoesNotStopDependent(t *testing.T) {
	parallel(t)
	for kind, all := range map[string]string{"control": "true", "require-all=false": "false"} {
		t.Run(kind, func(t *testing.T) {
			l := layout{
				resources: plainXML("one") + plainXML("two") + plainXML("app"),
				constraints: `<rsc_order id="order" symmetrical="false"><resource_set id="paths" sequential="false" require-all="` + all + `">
<resource_ref id="one"/><resource_ref id="two"/></resource_set><resource_set id="then"><resource_ref id="app"/></resource_set></rsc_order>`,
			}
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

// This test checks a plain order constraint, that is, one without resource sets. The constraint says "promote the
// clone, then start the resource", and the clone has clone-min=2. Three instances of the clone run, and one is
// promoted. Either the resource must start, or the scheduler must issue a warning.
func TestOrderAfterPromotionWithCloneMinIsHonoredOrWarnedAbout(t *testing.T) {
	parallel(t)
	for kind, minimum := range map[string]string{"control": "clone-min=0", "clone-min": "clone-min=2"} {
		t.Run(kind, func(t *testing.T) {
			l := layout{
				resources:   cloneXML("dbs", statefulXML("cldb"), "promotable=true", minimum) + plainXML("app"),
				constraints: orderXML("dbs+", "app"),
			}
			c := newCluster(t, 1, 3, l.config())
			watchLayout(c, l)
			c.runFor(time.Minute)
			if _, reply := runScheduler(c.dc().root.Copy(), c.time().Wall); c.runningOn("app") == "" && len(reply.Warnings) == 0 {
				t.Error("app is stopped, and the scheduler gives no warning")
			}
		})
	}
}
