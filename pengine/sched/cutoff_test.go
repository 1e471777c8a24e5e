// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

const diskDevice = "primitive disks stonith:fence_scsi meta.provides=unfencing\n"

func putInStandby(root *etree.Element) {
	document.Set(root.FindElement("//nodes//nvpair[@name='standby']"), "value", "on")
}

// This test checks that a resource with requires=unfencing does not migrate away from a node
// that has not been unfenced. Fencing may have cut that node off from the disks, so the
// running resource may have outdated state. A live migration would carry that state to a node
// that can write to the disks.
func TestResourceDoesNotMigrateFromNodeThatNeedsUnfencing(t *testing.T) {
	for requires, want := range map[string]string{"unfencing": "stop vm on n1", "fencing": "migrate_to vm on n1"} {
		root := settledStack(t, diskDevice+"primitive vm meta.allow-migrate=true meta.requires="+requires+"\nlocation l vm n1 10\n")
		state := stateOfNode(root, "n1")
		if mark := state.FindElement(".//nvpair[@name='#node-unfenced']"); mark != nil {
			mark.Parent().RemoveChild(mark)
		}
		putInStandby(root)
		steps := runnableSteps(afterResults(t, root).Result.Graph)
		if !slices.Contains(steps, want) || requires == "unfencing" && slices.Contains(steps, "migrate_to vm on n1") {
			t.Errorf("with requires=%s, the steps are %q", requires, steps)
		}
	}
}

// This test checks that an instance of an anonymous clone does not migrate to a node on which
// another instance is about to stop. The agent cannot tell anonymous instances apart, so that
// stop could end the instance that has just arrived.
func TestInstanceDoesNotMigrateOntoAStoppingInstance(t *testing.T) {
	root := settledStack(t, "clone vms meta.clone-max=2\n  primitive vm meta.allow-migrate=true\n")
	document.Set(root.FindElement("//nvpair[@name='clone-max']"), "value", "1")
	putInStandby(root)
	steps := runnableSteps(afterResults(t, root).Result.Graph)
	migrates := slices.ContainsFunc(steps, func(step string) bool { return strings.HasPrefix(step, "migrate") })
	if migrates || !slices.Contains(steps, "stop vm on n1") {
		t.Errorf("the steps are %q", steps)
	}
}

// This test deletes a resource from the configuration. The scheduler must assume that the resource requires unfencing,
// even if the resource default is requires=fencing. The deleted definition may have overridden the default, and the
// operation history does not record the setting.
func TestRemovedResourceIsAssumedToRequireUnfencing(t *testing.T) {
	root := settledStack(t, diskDevice+"defaults requires=fencing\nprimitive db meta.requires=unfencing\n")
	db := document.ByID(root, "primitive", "db")
	db.Parent().RemoveChild(db)
	c, err := status.Unpack(root, status.Settings{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	if r := c.FindResource("db", status.MatchExact); r == nil || !r.Is(status.Removed|status.NeedsUnfencing) {
		t.Error("the removed resource does not require unfencing")
	}
}
