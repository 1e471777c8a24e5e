// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
)

const storageDevice = "primitive disk stonith:fence_scsi meta.provides=unfencing params.devices=a op.monitor=60s"

// unfencedNode returns the CIB of a settled cluster whose only node has been unfenced. The node runs the resource
// "app", a power fence device and the given storage fence device.
func unfencedNode(t *testing.T, storage string) *etree.Element {
	t.Helper()
	root, err := terse.CIB(`option dc-version=2.1.5-quorate
option startup-fencing=false
node n1 transient.unfenced=0 transient.digests=none
primitive power stonith:fence_ipmilan params.ip=a op.monitor=60s
primitive app
` + storage)
	if err != nil {
		t.Fatal(err)
	}
	g, root := runTransition(t, root)
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Attr("CRM_meta_stonith_action") == "on" {
			document.Set(document.ByID(root, "nvpair", "status-1-unfenced"), "name", "#node-unfenced")
			document.Set(document.ByID(root, "nvpair", "status-1-digests"), "name", "#digests-all")
			setValue(root, "status-1-unfenced", "1")
			setValue(root, "status-1-digests", a.Attr("CRM_meta_digests_all"))
		}
	}
	if steps := stackSteps(afterResults(t, root).Result.Graph); len(steps) > 0 {
		t.Fatalf("the cluster has not settled: %q", steps)
	}
	return root
}

func TestResourceRestartsOnlyIfUnfencingParametersChange(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(root *etree.Element)
		restarts bool
	}{
		"parameter of the storage device": {func(root *etree.Element) { setValue(root, "disk-params-devices", "b") }, true},
		"parameter of the power switch":   {func(root *etree.Element) { setValue(root, "power-params-ip", "b") }, false},
		"timeout of the monitors": {func(root *etree.Element) {
			for op := range document.All(document.Section(root, "resources"), "op") {
				document.Set(op, "timeout", "77s")
			}
		}, false},
		"new node": {func(root *etree.Element) {
			document.Add(document.Section(root, "nodes"), "node", "id", "2", "uname", "n2")
		}, false},
	} {
		for kind, storage := range map[string]string{"primitive": storageDevice, "clone": "clone disks\n  " + storageDevice} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				root := unfencedNode(t, storage)
				c.change(root)
				steps := stackSteps(afterResults(t, root).Result.Graph)
				if got := slices.Contains(steps, "stop app on n1"); got != c.restarts {
					t.Errorf("app restarts: got %v, want %v; the steps are %q", got, c.restarts, steps)
				}
			})
		}
	}
}

// This test checks that a node is unfenced again when a storage fence device is enabled. The storage device was
// disabled during the first unfencing, so only the power fence device took part.
func TestNodeIsUnfencedAgainWhenDeviceIsEnabled(t *testing.T) {
	root := unfencedNode(t, storageDevice+" meta.target-role=Stopped")
	setValue(root, "disk-meta-target-role", "Started")
	if steps := stackSteps(afterResults(t, root).Result.Graph); !slices.Contains(steps, "stop app on n1") {
		t.Errorf("the node is not unfenced again; the steps are %q", steps)
	}
}

// The promoted role must not move to a node until that node has been unfenced, because the unfencing may fail.
func TestPromotedRoleMovesOnlyToUnfencedNode(t *testing.T) {
	for unfenced, moves := range map[string]bool{"0": false, "1": true} {
		root, err := terse.CIB(`option dc-version=2.1.5-quorate
node n1 transient.unfenced=1 transient.master-db=10
node n2 transient.unfenced=` + unfenced + " transient.master-db=100\n" + storageDevice + "\n" + promotableDB + "ran n1 db promote")
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{"status-1-unfenced", "status-2-unfenced"} {
			document.Set(document.ByID(root, "nvpair", id), "name", "#node-unfenced")
		}
		steps := stackSteps(afterResults(t, root).Result.Graph)
		if got := slices.Contains(steps, "demote db on n1"); got != moves {
			t.Errorf("#node-unfenced=%s: db is demoted: got %v, want %v; the steps are %q", unfenced, got, moves, steps)
		}
	}
}

// This test checks that a probe does not wait for unfencing if the wait would deadlock the transition. The
// resource "app" depends on the running resource "base" and has not been probed. The node can be unfenced only
// after "base" has stopped, and "base" can stop only after "app" has been probed. The probe must therefore run
// before the unfencing.
func TestUnprobedDependentDoesNotBlockUnfencing(t *testing.T) {
	root, err := terse.CIB(`option dc-version=2.1.5-quorate
node n1
` + storageDevice + `
group g
  primitive base
  primitive app
ran n1 base start`)
	if err != nil {
		t.Fatal(err)
	}
	_, root = runTransition(t, root)
	if !slices.ContainsFunc(slices.Collect(document.All(root, "lrm_rsc_op")), func(op *etree.Element) bool {
		return document.Get(op, "operation_key") == "app_start_0"
	}) {
		t.Error("the transition has not started app")
	}
}

func TestUnfencingRepeatsEvenIfNoResourceRequiresUnfencing(t *testing.T) {
	root := unfencedNode(t, storageDevice+"\nlocation a disk n1 -INFINITY\nlocation b power n1 -INFINITY")
	meta := document.Add(document.ByID(root, "primitive", "app"), "meta_attributes", "id", "m")
	document.Add(meta, "nvpair", "id", "r", "name", "requires", "value", "fencing")
	for value, want := range map[string]bool{"a": false, "b": true} {
		setValue(root, "disk-params-devices", value)
		got := false
		for _, s := range afterResults(t, root).Result.Graph.Synapses {
			got = got || s.Actions[0].Attr("CRM_meta_stonith_action") == "on"
		}
		if got != want {
			t.Errorf("devices=%s: the node is unfenced: got %t, want %t", value, got, want)
		}
	}
}
