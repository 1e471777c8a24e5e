// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// A bundle allows one replica per host. The administrator lowers the number of replicas from 2 to 1, and bans the bundle
// from the first replica's host. That replica moves to the host of the removed one, so it must wait for the removed
// container to stop. The control does the same with a globally unique clone.
func TestMovingReplicaWaitsForRemovedReplicaOnItsNewHost(t *testing.T) {
	for name, c := range map[string]struct{ config, kept, removed, path, attribute string }{
		"control: clone": {
			"clone box meta.clone-max=2 meta.clone-node-max=1 meta.globally-unique=true\n  primitive web\n",
			"web:0", "web:1", "//nvpair[@name='clone-max']", "value",
		},
		"bundle":                  {"bundle box podman.image=i podman.replicas=2\n", "box-podman-0", "box-podman-1", "//podman", "replicas"},
		"bundle with a primitive": {dbBundle("podman.replicas=2", ""), "box-podman-0", "box-podman-1", "//podman", "replicas"},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, c.config)
			start := root.FindElement("//lrm_rsc_op[@operation_key='" + c.kept + "_start_0']")
			host := document.Get(start.FindElement("../../../.."), "uname")
			document.Set(root.FindElement(c.path), c.attribute, "1")
			document.Add(document.Section(root, "constraints"), "rsc_location", "id", "ban", "rsc", "box", "node", host, "score", "-INFINITY")
			g := afterResults(t, root).Result.Graph
			find := func(operation, id string) *graph.Synapse {
				at := slices.IndexFunc(g.Synapses, func(s *graph.Synapse) bool {
					a := s.Actions[0]
					return a.Kind == graph.RscOp && a.Operation == operation && a.Primitive.ID == id && a.OnNode != host
				})
				if at < 0 {
					t.Fatalf("no %s of %s on the other host: %q", operation, id, stackSteps(g))
				}
				return g.Synapses[at]
			}
			stop := find("stop", c.removed)
			var waits func(then *graph.Synapse) bool
			waits = func(then *graph.Synapse) bool {
				return then == stop || slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool {
					return slices.ContainsFunc(then.Inputs, func(in graph.Input) bool { return in.ActionID == s.Actions[0].ID }) && waits(s)
				})
			}
			if !waits(find("start", c.kept)) {
				t.Errorf("%s starts on %s without waiting for %s to stop there", c.kept, stop.Actions[0].OnNode, c.removed)
			}
		})
	}
}
