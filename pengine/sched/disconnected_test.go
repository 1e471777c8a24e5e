// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

func TestDependentNeitherStartsNorStopsWhileItsPrerequisiteIsUnreachable(t *testing.T) {
	const text = `primitive far ocf:pacemaker:remote meta.maintenance=true
clone c meta.promotable=true
  primitive p
primitive app
location away app far -INFINITY resource-discovery=never
location home app n2 100
xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="false" absent="false"/>
ran n1 far stop
ran n2 far stop
ran far p promote
ran n1 p start
ran n2 p start
`
	const needsPromoted = "order o c app first-action=promote then-action=start\n"
	t.Run("a running dependent is kept", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", text+needsPromoted+"ran n2 app start").checkAbsent(t, "app_st")
	})
	t.Run("a stopped dependent waits", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", text+needsPromoted).checkAbsent(t, "app_start")
	})
	t.Run("another instance stands in", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+"order o c app")
		if _, starts := w["app_start_0@n2"]; !starts {
			t.Errorf("app does not start in %v", w)
		}
	})
}

func TestDependentOfDisconnectedBundleKeepsRunning(t *testing.T) {
	text := "primitive far ocf:pacemaker:remote meta.maintenance=true\n" + webBundle + `primitive app
location away app far -INFINITY resource-discovery=never
order o web app
xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="false" absent="false"/>
ran n1 far stop
ran n2 far stop
` + replicaOn("0", "far", "n1")
	w := scheduleBundle(t, "", text+"ran n2 app start")
	w.checkAbsent(t, "app_st")
	w.checkAbsent(t, "p_st")
	scheduleBundle(t, "", text).checkAbsent(t, "app_start")
}

// This test checks that the cluster neither starts nor moves the resource "app" while its prerequisite p is on a
// disconnected guest node. The guest was disconnected, and the guest's host is in maintenance. The guest might
// have crashed or been shut down, so p might not be running. Unrelated resources must still start, and "app" must
// start once the maintenance is over.
func TestDependentDoesNotStartWhilePrerequisiteIsInDisconnectedGuest(t *testing.T) {
	const (
		maintenance = "attr.maintenance=true"
		text        = `node n3
primitive vm meta.remote-node=g
primitive p
primitive app
primitive other
order o p app
location away app g -INFINITY
location apart other g -INFINITY
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false" absent="false"><lrm id="g" clean_disconnect="true"><lrm_resources/></lrm></node_state>
ran n1 vm start
ran n1 g stop type=remote
ran g p start
ran g app monitor rc=7
ran g other monitor rc=7
`
	)
	t.Run("a stopped dependent waits", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, maintenance, text)
		w.checkAbsent(t, "app_start")
		w.checkAbsent(t, "stonith")
	})
	t.Run("a running dependent is not stopped for a move", func(t *testing.T) {
		scheduleOnTwoNodes(t, maintenance, text+"location home app n3 100\nran n2 app start").checkAbsent(t, "app_st")
	})
	t.Run("an unrelated resource starts", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, maintenance, text+"location home other n2 100")
		if _, starts := w["other_start_0@n2"]; !starts {
			t.Errorf("other does not start in %v", w)
		}
	})
	t.Run("the dependent starts after the maintenance", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", text+"location home app n2 100").checkOrder(t, "g_start_0@n1", "app_start_0@n2")
	})
}
