// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// expectRestartOf runs the cluster for 20 minutes. It fails the test if an order constraint was violated, or if
// the dependent resource was never stopped or demoted.
func (w *orderWatch) expectRestartOf(dependent string) {
	w.c.t.Helper()
	w.c.runFor(20 * time.Minute)
	id, action := sideOf(dependent, "stop", "demote")
	if w.c.countLogged(": "+action+" "+id) == 0 {
		w.report("%s was never restarted", dependent)
	}
	if w.checkSettled(); len(w.broken) > 0 {
		w.c.t.Errorf("%q\n%s", w.broken, w.story())
	}
}

// This test checks that the recovery of a resource waits for the probe of a resource that depends on it. The
// prerequisite "fs" fails, and an administrator refreshes all resources before the dependent resource "app" has
// stopped. The probe of app takes a second. The cluster must not start fs until the probe has found app running
// and app has been stopped.
func TestRestartWaitsForProbeOfDependentResource(t *testing.T) {
	parallel(t)
	for name, l := range namedVariants(t, map[string]basicLayout{
		"group": {resources: groupXML("g", "fs", "app"), needs: chainOf(true, "fs", "app")},
		"order": {resources: plainXML("fs") + plainXML("app"), constraints: stackedXML("fs", "app"), needs: chainOf(true, "fs", "app")},
	}) {
		t.Run(name, func(t *testing.T) {
			withControl(t, "refresh", func(t *testing.T, refresh bool) {
				c := newCluster(t, 1, 3, layout{basicLayout: l}.config())
				w := watchLayout(c, layout{basicLayout: l})
				c.slow["app monitor"] = time.Second
				c.runFor(3 * time.Second)
				w.kill("fs", c.nodeRunning("fs"))
				c.runFor(time.Second)
				if refresh {
					c.tracef("EVENT refresh")
					c.startRefresh("")
				}
				w.expectRestartOf("app")
			})
		})
	}
}

func separateNodes() layout {
	return layout{
		resources:   plainXML("nfs") + groupXML("g", "app", "web"),
		constraints: orderXML("nfs", "g") + homeXML("nfs", "node1") + homeXML("g", "node2"),
		needs:       append(chainOf(false, "nfs", "app"), chainOf(true, "app", "web")...),
	}
}

// This test checks that the recovery of a resource from a fenced node waits for the probe of a dependent resource.
// Node1, which runs the prerequisite "nfs", is fenced. While the dependent group is stopping on node2, an
// administrator refreshes the group's member "app". The resources must still restart in the configured order.
func TestFailoverWaitsForProbeOfDependentResource(t *testing.T) {
	parallel(t)
	withControl(t, "refresh", func(t *testing.T, refresh bool) {
		c := newCluster(t, 1, 3, separateNodes().config())
		w := watchLayout(c, separateNodes())
		c.slow["app monitor"], c.slow["web stop"] = time.Second, 10*time.Second
		c.runFor(3 * time.Second)
		w.powerOff(c.nodes[0])
		c.runFor(5 * time.Second)
		if refresh {
			c.tracef("EVENT refresh of app")
			c.startRefresh("app")
		}
		w.expectRestartOf("app")
	})
}

// This test checks that resources restart in the configured order even if a controller restarts during the
// recovery. Node1, which runs the prerequisite "nfs", loses power. The controller of node2, which runs the
// dependent group, then restarts.
func TestFailoverKeepsOrderingWhenControllerRestarts(t *testing.T) {
	parallel(t)
	for _, at := range variants(t, []time.Duration{500, 1100, 1600, 2500, 4000, 9000}) {
		for _, away := range variants(t, []time.Duration{200 * time.Millisecond, 1 * time.Second, 2800 * time.Millisecond}) {
			t.Run((at*time.Millisecond).String()+" "+away.String(), func(t *testing.T) {
				l := separateNodes()
				c := newCluster(t, 1, 3, l.config())
				w := watchLayout(c, l)
				c.slow["web stop"] = 10 * time.Second
				w.powerOff(c.nodes[0])
				c.runFor(at * time.Millisecond)
				c.tracef("EVENT the controller of node2 dies")
				c.killCRM(1, away)
				w.expectRestartOf("app")
			})
		}
	}
}

// This test checks that a prerequisite does not start while a dependent resource might still be running. Node1,
// which runs the prerequisite "nfs", is fenced. Node2 is isolated while it is stopping the dependent group, and
// the fencing of node2 fails.
func TestPrerequisiteDoesNotStartWhileDependentMightRun(t *testing.T) {
	parallel(t)
	withControl(t, "the first node is already fenced", func(t *testing.T, late bool) {
		l := separateNodes()
		l.constraints += homeXML("fence", "node5")
		c := newCluster(t, 1, 5, strings.Replace(l.config(), "</cluster_property_set>",
			`<nvpair id="nq" name="no-quorum-policy" value="freeze"/></cluster_property_set>`, 1))
		w := watchLayout(c, l)
		c.slow["web stop"] = 10 * time.Second
		c.fenceOK = func(target string) bool { return target != "node2" }
		w.powerOff(c.nodes[0])
		if late {
			c.runFor(5 * time.Second)
		}
		c.tracef("EVENT node2 is cut off")
		c.split(map[int]int{1: 1})
		c.runFor(time.Minute)
		if len(w.broken) > 0 {
			t.Errorf("%q\n%s", w.broken, w.story())
		}
	})
}
