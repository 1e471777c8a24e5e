// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/status"
)

// plannedOperations runs the scheduler on a two-node cluster and returns the planned operations in the form
// "promote p n1". The argument "cluster" describes the cluster in the notation of package terse, and the argument
// n1 holds extra settings for node n1. Node n2 has higher promotion scores than node n1.
func plannedOperations(t *testing.T, n1, cluster string) []string {
	t.Helper()
	root, err := terse.CIB("option dc-version=quorate enable-startup-probes=false\n" +
		"node n1 transient.master-p=5 transient.master-q=5 " + n1 + "\n" +
		"node n2 transient.master-p=50 transient.master-q=50\nprimitive fence stonith:fence_dummy\n" + cluster)
	if err != nil {
		t.Fatal(err)
	}
	for op := range document.All(root, "lrm_rsc_op") {
		status.BindAnnotations(op)
	}
	var list []string
	for _, s := range schedule(t, root).Graph.Synapses {
		if a := s.Actions[0]; a.Primitive != nil && a.Primitive.ID != "fence" {
			list = append(list, a.Operation+" "+a.Primitive.ID+" "+a.OnNode)
		}
	}
	slices.Sort(list)
	return list
}

const (
	promotablePrimitive = "clone c meta.promotable=true\n  primitive p op.stop=0,on-fail=block\n"
	promotableGroup     = "clone c meta.promotable=true\n  group g\n    primitive p\n    primitive q op.stop=0,on-fail=block\n"
	promotedPrimitive   = "ran n1 p promote\nran n2 p start\n"
	promotedGroup       = promotedPrimitive + "ran n1 q promote\nran n2 q start\n"
	inMaintenance       = "attr.maintenance=true"
)

func TestInstanceThatCannotBeDemotedCountsAsPromoted(t *testing.T) {
	for name, c := range map[string]struct{ n1, cluster string }{
		"group in maintenance":              {inMaintenance, promotableGroup + promotedGroup},
		"half-demoted group in maintenance": {inMaintenance, promotableGroup + promotedGroup + "ran n1 q demote\n"},
		"maintenance on a node that is not allowed": {
			inMaintenance, promotablePrimitive + promotedPrimitive + "option symmetric-cluster=false\nlocation l c n2 1\n",
		},
		"failed demotion and failed stop": {"", promotablePrimitive + "ran n2 p start\nran n1 p stop rc=1 op-role=Promoted\n"},
		"failed demotion under a blocked member": {
			"", promotableGroup + promotedGroup + "ran n1 q demote\nran n1 p demote rc=1\nran n1 q stop rc=1\n",
		},
		"failed demotion on a pending node": {"pending", promotablePrimitive + promotedPrimitive + "ran n1 p demote rc=1\n"},
	} {
		t.Run(name, func(t *testing.T) {
			if ops := plannedOperations(t, c.n1, c.cluster); slices.Contains(ops, "promote p n2") {
				t.Errorf("p is promoted on a second node: %q", ops)
			}
		})
	}
}

func TestDependentKeepsRunningWhenPrerequisiteIsInMaintenance(t *testing.T) {
	ops := plannedOperations(t, inMaintenance, promotableGroup+promotedGroup+
		"primitive x\nran n2 x start\norder o c x first-action=promote then-action=start\n")
	if len(ops) > 0 {
		t.Errorf("got %q, want no operations", ops)
	}
}

func TestUnmanagedInstanceCountsOnceTowardPromotedMax(t *testing.T) {
	two := strings.Replace(promotableGroup, "meta.", "meta.promoted-max=2 meta.", 1)
	if ops := plannedOperations(t, inMaintenance, two+promotedGroup); !slices.Equal(ops, []string{"promote p n2", "promote q n2"}) {
		t.Errorf("got %q, want a promotion on n2", ops)
	}
}
