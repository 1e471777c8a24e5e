// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
)

// Each case has two concurrent edits, and lists the objects for which the first is refused. A case that is not marked
// oneWay must also be refused, or accepted, with the sides swapped.
func TestRebaseRefusesEditsOfChangedObjects(t *testing.T) {
	const common = "primitive a lsb:a x=1 y=1;primitive b lsb:b;primitive c lsb:c;primitive f stonith:f;primitive h stonith:h;"
	for _, tc := range []struct {
		base, ours, theirs, refused string
		oneWay                      bool
	}{
		{base: "property batch-limit=1", ours: "property batch-limit=2", theirs: "property migration-limit=2"},
		{base: "node alpha attributes r=1", ours: "node alpha attributes r=2", theirs: "node alpha attributes standby=on master-a=5"},
		{base: "group g a b", ours: "rename c d", theirs: "set a.x 2"},
		{base: "property batch-limit=1", ours: "rsc_defaults priority=1", theirs: "rsc_defaults resource-stickiness=1"},
		{base: "group g a b", ours: "set a.x 2", theirs: "set a.y 2", refused: "a"},
		{base: "group g a b", ours: "set a.x 1", theirs: "set a.x 2", refused: "a", oneWay: true},
		{base: "property batch-limit=1", ours: "property batch-limit=1", theirs: "property batch-limit=2", refused: "cib-bootstrap-options.batch-limit", oneWay: true},
		{base: "property batch-limit=1", ours: "property batch-limit=3", theirs: "property batch-limit=2", refused: "cib-bootstrap-options.batch-limit"},
		{base: "group g a b", ours: "property stonith-enabled=true", theirs: "property fencing-enabled=false", refused: "cib-bootstrap-options.fencing-enabled"},
		{base: "group g a b", ours: "rsc_defaults one: priority=1", theirs: "rsc_defaults two: priority=2", refused: "two.priority"},
		{base: "group g a b", ours: "node new attributes standby=on", theirs: "node 17: new", refused: "new"},
		{base: "group g a b", ours: "rename c x", theirs: "rename c y", refused: "c"},
		{base: "group g a b", ours: "modgroup g add c", theirs: "clone k g", refused: "g"},
		{base: "group g a b", ours: "delete c", theirs: "location l c 5: alpha", refused: "l"},
		{base: "group g a b", ours: "order o g c", theirs: "delete g", refused: "a, b"},
		{base: "group g a b", ours: "rename f f2", theirs: "fencing_topology alpha: f", refused: "fencing-topology"},
		{base: "group g a b;order o c g", ours: "delete g", theirs: "delete o", refused: "o"},
		{base: "group g a b;order o Optional: f g", ours: "delete o;order o Mandatory: f g", theirs: "delete g;group g a c", refused: "b"},
		{base: "group g a b", ours: "location l c 5: alpha", theirs: "clone k c", refused: "c", oneWay: true},
		{base: "group g a b", ours: "location l g 5: alpha", theirs: "modgroup g add c"},
		{base: "order o a b c", ours: "delete o;order o a b c", theirs: "delete o;order o a c b", refused: "o", oneWay: true},
		{base: "fencing_topology alpha: f", ours: "delete fencing_topology", theirs: "delete fencing_topology;fencing_topology alpha: f beta: h", refused: "fencing-topology"},
	} {
		base := edited(t, begin(t), common+tc.base)
		ours, theirs := edited(t, base, tc.ours), edited(t, base, tc.theirs)
		_, err := ours.Rebase(theirs.root)
		if conflicts, _ := errors.AsType[merge.Conflicts](err); conflicts.Objects() != tc.refused {
			t.Errorf("%+v: got %v", tc, err)
		}
		if _, err := theirs.Rebase(ours.root); !tc.oneWay && (err == nil) != (tc.refused == "") {
			t.Errorf("%+v: with the sides swapped, got %v", tc, err)
		}
	}
}

func TestEditAfterCatchUpNeedsTheUserToHaveSeenTheObject(t *testing.T) {
	base := edited(t, begin(t), "primitive a lsb:a x=1 y=1")
	now := edited(t, base, "set a.y 2").root
	for _, isShown := range []bool{false, true} {
		c := New(base.root, nil).CatchUp(now)
		if isShown {
			c.MarkShown(c.Objects())
		}
		if err := c.Set("a.x", "2"); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Rebase(now); (err == nil) != isShown {
			t.Errorf("shown: %t, got %v", isShown, err)
		}
	}
}

// The agent of a virtual machine sets the machine's utilization as soon as it runs.
func TestUndoIsNotBlockedByNewUtilization(t *testing.T) {
	empty := begin(t)
	added := edited(t, empty, "primitive vm lsb:vm x=1")
	changed := edited(t, added, "set vm.x 2")
	withUtilization := func(c *Config) *Config {
		c = New(c.root, nil)
		c.addPair(document.ByID(c.root, "primitive", "vm"), "utilization", "", "cpu", "4")
		return c
	}
	if got, err := merge.Diff(added.root, empty.root).Undo(withUtilization(added).root); !document.Equal(got, empty.root) {
		t.Errorf("the creation was not undone: %v", err)
	}
	if got, err := merge.Diff(changed.root, added.root).Undo(withUtilization(changed).root); !document.Equal(got, withUtilization(added).root) {
		t.Errorf("the change was not undone: %v", err)
	}
}
