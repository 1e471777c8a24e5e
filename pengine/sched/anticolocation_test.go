// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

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

// This test checks that a resource is not started or promoted on a node where an
// anti-colocated resource is stuck. The resource "a" prefers n1. The anti-colocated resource
// "b" is active on n1, and cannot be moved because it is blocked or unmanaged.
func TestAntiColocationHoldsIfTheOtherResourceCannotMove(t *testing.T) {
	const (
		running   = "ran n1 b start\n"
		managed   = "primitive b\n" + running
		blocked   = managed + "ran n1 b stop rc=1\n"
		unmanaged = "primitive b meta.is-managed=false\n" + running
		apart     = "colocation apart b a -INFINITY\n"
		plain     = "primitive a\nlocation home a n1 INFINITY\n"
		onlyN1    = "location away a n2 -INFINITY\n"
		promoted  = "clone a meta.promotable=true\n  primitive ap\nran n1 ap start\nran n2 ap start\n" +
			"colocation apart b a -INFINITY with-rsc-role=Promoted\n"
	)
	for _, tc := range []struct{ name, text, want string }{
		{"control with a managed resource", plain + managed + apart, "start a on n1"},
		{"control with an optional constraint", plain + blocked + "colocation apart b a -100\n", "start a on n1"},
		{"control with the stopped role", plain + blocked + "colocation apart b a -INFINITY rsc-role=Stopped\n", "start a on n1"},
		{"failed stop", plain + blocked + apart, "start a on n2"},
		{"no other node", plain + onlyN1 + blocked + apart, ""},
		{"unmanaged", plain + onlyN1 + unmanaged + apart, ""},
		{"unmanaged and stopped by hand", plain + unmanaged + "ran n1 b monitor rc=7 interval=10s\n" + apart, "start a on n1"},
		{"already there", plain + "ran n1 a start\n" + blocked + apart, ""},
		{"same site", plain + blocked + "colocation apart b a -INFINITY node-attribute=site\n", ""},
		{
			"blocked group member",
			plain + "group g\n  primitive first\n  primitive b\nran n1 first start\n" + running + "ran n1 b stop rc=1\n" +
				"colocation apart g a -INFINITY\n",
			"start a on n2",
		},
		{"clone", "clone a\n  primitive ap\n" + blocked + apart, "start ap on n2"},
		{"control with a promotion", promoted + managed, "promote ap on n1"},
		{"promotion", promoted + blocked, "promote ap on n2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root, err := terse.CIB("option dc-version=2.1.5-quorate stonith-enabled=false enable-startup-probes=false\n" +
				"node n1 attr.site=x transient.master-ap=1000000\nnode n2 attr.site=x transient.master-ap=5\n" + tc.text)
			if err != nil {
				t.Fatal(err)
			}
			steps := slices.DeleteFunc(runnableSteps(afterResults(t, root).Result.Graph), func(step string) bool {
				return !strings.HasPrefix(strings.Fields(step)[1], "a")
			})
			if got := strings.ReplaceAll(strings.Join(steps, ", "), ":0", ""); got != tc.want {
				t.Errorf("the actions of a are %q, want %q", got, tc.want)
			}
		})
	}
}

// This test checks that an anti-colocation with a bundle's unpromoted role does not apply to a
// promoted replica. The unmanaged bundle "b" has a promoted replica on n1, which is the only
// node that the resource "a" may use. Resource "a" must start on n1. The control case uses a
// managed bundle.
func TestAntiColocationWithUnpromotedRoleDoesNotApplyToPromotedReplica(t *testing.T) {
	const rest = `
  primitive bp
xml status <node_state id="b-0" uname="b-0" remote_node="true" in_ccm="true" absent="false"><lrm id="b-0"><lrm_resources/></lrm></node_state>
ran n1 b-podman-0 start
ran n1 b-0 start
ran b-0 bp promote
location away a n2 -INFINITY
colocation apart b a -INFINITY rsc-role=Unpromoted`
	const bundle = "bundle b podman.image=i podman.replicas=1 podman.promoted-max=1 network.control-port=9999"
	for name, text := range map[string]string{"control": bundle + rest, "unmanaged": bundle + " meta.is-managed=false" + rest} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option dc-version=2.1.5-quorate stonith-enabled=false enable-startup-probes=false\n" +
				"node n1\nnode n2\nprimitive a\n" + text)
			if err != nil {
				t.Fatal(err)
			}
			if steps := runnableSteps(afterResults(t, root).Result.Graph); !slices.Contains(steps, "start a on n1") {
				t.Errorf("the actions are %q, want a start of a on n1", steps)
			}
		})
	}
}
