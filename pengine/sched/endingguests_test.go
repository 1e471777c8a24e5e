// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// guestEndings lists the scenarios in which the guest node g, which runs on n1, stops or has already stopped.
var guestEndings = map[string]string{
	"fails":        "primitive vm meta.remote-node=g op.monitor=10s\nran n1 vm monitor interval=10s rc=1\n",
	"is disabled":  "primitive vm meta.remote-node=g meta.target-role=Stopped\n",
	"moves":        "primitive vm meta.remote-node=g\nlocation away vm n1 -INFINITY\n",
	"is restarted": "primitive vm meta.remote-node=g\nprimitive disk\norder od disk vm\nran n1 disk monitor rc=7\nran n2 disk monitor rc=7\n",
	"has stopped":  "primitive vm meta.remote-node=g meta.target-role=Stopped\nran n1 g stop type=remote container=vm\nran n1 vm stop\n",
	"starts again": "primitive vm meta.remote-node=g\nran n1 g stop type=remote container=vm\nran n1 vm stop\n",
}

const guestInMaintenance = `xml nodes <node id="g" uname="g" type="remote"><instance_attributes id="gi">` +
	`<nvpair id="gm" name="maintenance" value="true"/></instance_attributes></node>` + "\n"

// unmanagedPrerequisites lists the ways in which the resource a, which is active only in g, can be unmanaged.
var unmanagedPrerequisites = map[string]string{
	"primitive in maintenance": "primitive a meta.maintenance=true\n",
	"unmanaged primitive":      "primitive a meta.is-managed=false\n",
	"unmanaged group":          "group a meta.is-managed=false\n  primitive member\n",
	"unmanaged clone":          "clone a meta.is-managed=false meta.clone-max=1\n  primitive member\n",
	"primitive on the node":    guestInMaintenance + "primitive a\n" + onlyInGuest,
	"clone on the node":        guestInMaintenance + "clone a\n  primitive member\n" + onlyInGuest,
}

const onlyInGuest = "location a1 a n1 -INFINITY\nlocation a2 a n2 -INFINITY\n"

// withGuestPrerequisite returns a CIB in terse notation in which the given prerequisite runs on the guest node g.
// The argument "ending" defines the guest's container, and is usually a value from guestEndings.
func withGuestPrerequisite(ending, prerequisite string) string {
	id := "a"
	if strings.Contains(prerequisite, "member") {
		id = "member"
	}
	history := strings.ReplaceAll("ran n1 X monitor rc=7\nran n2 X monitor rc=7\nran g X start\n", "X", id)
	return runningGuest + "ran n2 vm monitor rc=7\n" + ending + prerequisite + history
}

// This test checks that a dependent does not start if its unmanaged prerequisite runs on a guest node that stops.
// The prerequisite stops together with the guest, and the cluster never starts an unmanaged resource.
func TestDependentDoesNotStartIfUnmanagedPrerequisiteIsOnAStoppingGuest(t *testing.T) {
	const probed = "primitive p\nran n1 p monitor rc=7\nran n2 p monitor rc=7\n"
	dependents := map[string]string{
		"stopped":           probed + "ran g p monitor rc=7\norder o a p",
		"moving":            probed + "ran g p monitor rc=7\nran n1 p start\nlocation l p n1 -INFINITY\norder o a p",
		"in the guest":      probed + "ran g p start\norder o a p",
		"colocated":         probed + "ran g p start\ncolocation c p a INFINITY",
		"colocated, unused": probed + "ran g p monitor rc=7\ncolocation c p a INFINITY",
	}
	for how, ending := range guestEndings {
		for kind, prerequisite := range unmanagedPrerequisites {
			for state, dependent := range dependents {
				t.Run(how+"/"+kind+"/"+state, func(t *testing.T) {
					scheduleOnTwoNodes(t, "", withGuestPrerequisite(ending, prerequisite)+dependent).checkNeverRuns(t, "p_start")
				})
			}
		}
	}
}

func TestDependentStopsAfterLossOfUnmanagedPrerequisite(t *testing.T) {
	const dependent = "primitive p\nran n1 p monitor rc=7\nran g p monitor rc=7\nran n2 p start\norder o a p"
	for kind, prerequisite := range unmanagedPrerequisites {
		t.Run(kind, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", withGuestPrerequisite(guestEndings["has stopped"], prerequisite)+dependent)
			if _, ok := w["p_stop_0@n2"]; !ok || w.waits("p_stop_0@n2", "", map[string]bool{}) {
				t.Errorf("p does not stop in %q", w)
			}
		})
	}
}

// This test checks that a dependent starts if its unmanaged prerequisite is on a guest node that keeps running.
// The prerequisite then satisfies both order and colocation constraints.
func TestDependentStartsIfUnmanagedPrerequisiteIsOnARunningGuest(t *testing.T) {
	const dependent = "primitive p\nran n1 p monitor rc=7\nran n2 p monitor rc=7\nran g p monitor rc=7\n"
	for _, constraint := range []string{"order o a p\nlocation l p g 100", "colocation c p a INFINITY"} {
		text := withGuestPrerequisite("primitive vm meta.remote-node=g\n", unmanagedPrerequisites["unmanaged primitive"])
		w := scheduleOnTwoNodes(t, "", text+dependent+constraint)
		if _, ok := w["p_start_0@g"]; !ok || w.waits("p_start_0@g", "", map[string]bool{}) {
			t.Errorf("%s: p does not start in %q", constraint, w)
		}
	}
}
