// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

// This test checks that two remote nodes can connect after a cold start if each has its own prerequisite. Both
// prerequisites are banned from both remote nodes, as the documentation recommends.
func TestRemoteNodesWithPrerequisitesConnectAfterColdStart(t *testing.T) {
	const text = `xml nodes <node id="far1" uname="far1" type="remote"/>
xml nodes <node id="far2" uname="far2" type="remote"/>
primitive f class=stonith type=fence_xvm
primitive far1 ocf:pacemaker:remote
primitive far2 ocf:pacemaker:remote
primitive link1
primitive link2
order o1 link1 far1
order o2 link2 far2
location l11 link1 far1 -INFINITY
location l12 link1 far2 -INFINITY
location l21 link2 far1 -INFINITY
location l22 link2 far2 -INFINITY
`
	for name, probes := range map[string]string{"control with probes": "true", "probes are turned off": "false"} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option dc-version=2.1.5-quorate enable-startup-probes=" + probes + "\nnode n1\nnode n2\n" + text)
			if err != nil {
				t.Fatal(err)
			}
			res := afterResults(t, root).Result
			steps := runnableSteps(res.Graph)
			if !slices.Contains(steps, "start link1 on n1") && !slices.Contains(steps, "start link1 on n2") {
				t.Errorf("link1 does not start: steps %q, warnings %q", steps, res.Warnings)
			}
		})
	}
}
