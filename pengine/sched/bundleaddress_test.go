// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// This test starts a bundle without a primitive, of which one replica cannot start on n2. The resource "app" prefers n2,
// but is ordered after the bundle and colocated with it. It must start on n1, the only node with a running container.
func TestDependentAvoidsReplicaWhoseAddressCannotStart(t *testing.T) {
	for name, part := range map[string][]string{
		"control: the container fails": {"box-podman-0", "box-podman-1"},
		"the address fails":            {"box-ip-192.0.2.1", "box-ip-192.0.2.2"},
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, `bundle box podman.image=i podman.replicas=2 network.ip-range-start=192.0.2.1 meta.target-role=Stopped
primitive app
location prefer app n2 10
order o box app
colocation c app box INFINITY`)
			document.Set(document.ByID(root, "nvpair", "box-meta-target-role"), "value", "Started")
			failures := []string{part[0] + "_start_0@n2=1", part[1] + "_start_0@n2=1"}
			var host string
			for range 4 {
				rep, err := simulate.Simulate(root, simulate.Options{Now: testTime, Simulate: true, Failures: failures})
				if err != nil {
					t.Fatal(err)
				}
				if n := rep.Result.Cluster.FindResource("app", status.MatchExact).CurrentNode(); n != nil {
					host = n.Name
				}
			}
			if host != "n1" {
				t.Errorf("app runs on %q, want n1", host)
			}
		})
	}
}

// A constraint prefers n2 for the promoted role, but no address of the bundle can start there. The instance on n1 must
// be promoted instead.
func TestReplicaWithoutAddressDoesNotBlockPromotion(t *testing.T) {
	root := settledStack(t, dbBundle("podman.replicas=2 podman.promoted-max=1 network.ip-range-start=192.0.2.1 meta.target-role=Stopped", "")+`
location one box n1 10 role=Promoted
location two box n2 100 role=Promoted`)
	document.Set(document.ByID(root, "nvpair", "box-meta-target-role"), "value", "Started")
	failures := []string{"box-ip-192.0.2.1_start_0@n2=1", "box-ip-192.0.2.2_start_0@n2=1"}
	isPromoted := false
	for range 5 {
		rep, err := simulate.Simulate(root, simulate.Options{Now: testTime, Simulate: true, Failures: failures})
		if err != nil {
			t.Fatal(err)
		}
		isPromoted = slices.ContainsFunc(rep.Result.Cluster.FindResource("box", status.MatchExact).Bundle.Replicas,
			func(r *status.BundleReplica) bool { return r.Child.Role == status.RolePromoted })
	}
	if !isPromoted {
		t.Error("no instance is promoted")
	}
}
