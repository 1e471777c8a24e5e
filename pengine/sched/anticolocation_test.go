// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that two clones with a mandatory anti-colocation never share a node. The dependent clone is
// interleaved, but each of its instances must still avoid every instance of the primary clone.
func TestAntiColocatedClonesShareNoNode(t *testing.T) {
	root := settledStack(t, `node n3
clone a meta.clone-max=2
  primitive ap
clone b meta.interleave=true
  primitive bp
colocation apart b a -INFINITY`)
	res := afterResults(t, root).Result
	if steps := stackSteps(res.Graph); len(steps) > 0 {
		t.Errorf("the cluster does not become stable: %q", steps)
	}
	for _, n := range res.Cluster.Nodes {
		running := map[string]bool{}
		for _, r := range n.Running {
			running[r.XMLID()] = true
		}
		if running["ap"] == running["bp"] {
			t.Errorf("%s must run exactly one of the clones: %v", n.Name, running)
		}
	}
}
