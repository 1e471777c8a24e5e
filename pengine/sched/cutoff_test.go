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

// A node that has not been unfenced may have been cut off. A migration would give its outdated copy the disks again.
func TestResourceDoesNotMigrateFromCutOffNode(t *testing.T) {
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

// The instances of an anonymous clone are the same service, so the stop of one would end another that has just arrived.
func TestInstanceDoesNotMigrateOntoSurplusInstance(t *testing.T) {
	root := settledStack(t, "clone vms meta.clone-max=2\n  primitive vm meta.allow-migrate=true\n")
	document.Set(root.FindElement("//nvpair[@name='clone-max']"), "value", "1")
	putInStandby(root)
	steps := runnableSteps(afterResults(t, root).Result.Graph)
	migrates := slices.ContainsFunc(steps, func(step string) bool { return strings.HasPrefix(step, "migrate") })
	if migrates || !slices.Contains(steps, "stop vm on n1") {
		t.Errorf("the steps are %q", steps)
	}
}

// A removed resource may have overridden the default, and its history does not record that.
func TestRemovedResourceRequiresUnfencingDespiteDefault(t *testing.T) {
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
