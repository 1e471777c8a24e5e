// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/schema"
)

// fencingLevels returns each fencing level in the form "TARGET INDEX DEVICES", in the order of the document.
func fencingLevels(c *Config) string {
	var list []string
	for _, e := range c.Root().FindElements("//fencing-level") {
		list = append(list, document.Get(e, "target")+document.Get(e, "target-pattern")+" "+document.Get(e, "index")+" "+document.Get(e, "devices"))
	}
	return strings.Join(list, "; ")
}

// If a level with two power supplies lost a device or fell apart, one supply would count as a fencing.
func TestLoadKeepsEveryFencingLevelOrFails(t *testing.T) {
	const refused = "refused"
	for _, tc := range []struct{ before, text, want string }{
		{"", "fencing_topology alpha: bmc a,b", "alpha 1 bmc; alpha 2 a,b"},
		{"", "fencing_topology alpha: bmc alpha: a,b", "alpha 1 bmc; alpha 2 a,b"},
		{"", "fencing_topology alpha: bmc a, b", refused},
		{"", "fencing_topology alpha: a,b\nfencing_topology beta: a,b", refused},
		{"fencing_topology pattern:.* a pattern:al a,b", "fencing_topology pattern:al a,b pattern:.* a", "al 1 a,b; .* 1 a"},
	} {
		c := configured(t, tc.before)
		list, err := c.ReadText(strings.NewReader(tc.text))
		if err == nil {
			err = c.Update(list)
		}
		got := fencingLevels(c)
		if err != nil || len(schema.Validate(c.Root(), nil)) > 0 {
			got = refused
		}
		if got != tc.want {
			t.Errorf("%q: got %q (error: %v), want %q", tc.text, got, err, tc.want)
		}
	}
}

// A level without a target stands for one level for each node, so it would vanish if there were no nodes.
func TestFencingLevelWithoutTargetNeedsNodes(t *testing.T) {
	const text = "fencing_topology a,b"
	if got, want := fencingLevels(configured(t, text)), "alpha 1 a,b; beta 1 a,b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	root := begin(t).Root()
	document.Section(root, "nodes").Child = nil
	if _, err := New(root, nil).ReadText(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), "no nodes yet") {
		t.Errorf("without nodes, got the error %v", err)
	}
}

// Two elements with the same target and index form one level.
func TestDumpAndLoadKeepFencingLevelsWithSameIndex(t *testing.T) {
	root := configured(t, "fencing_topology alpha: a").Root()
	document.Add(document.Section(root, "fencing-topology"), "fencing-level", "id", "second", "target", "alpha", "index", "1", "devices", "b")
	got := fencingLevels(configured(t, textOf(New(root, nil))))
	if !slices.Contains([]string{"alpha 1 a,b", "alpha 1 a; alpha 1 b"}, got) {
		t.Errorf("the levels are %q", got)
	}
}

// The IDs of the levels shift when a level is inserted, so a merge by ID would give the new device to the wrong node.
func TestConcurrentEditsOfFencingLevelsAreRefused(t *testing.T) {
	base := edited(t, begin(t), "fencing_topology beta: a")
	ours := edited(t, base, "delete fencing_topology;fencing_topology alpha: a beta: a")
	theirs := document.Clone(base.root)
	document.Set(theirs.FindElement("//fencing-level"), "devices", "a,b")
	_, err := ours.Rebase(theirs)
	if _, ok := errors.AsType[merge.Conflicts](err); !ok {
		t.Errorf("got %v, want a conflict", err)
	}
}

func TestRecreatedDeviceStaysInFencingLevel(t *testing.T) {
	c := edited(t, begin(t), "primitive a stonith:x;primitive b stonith:x;fencing_topology alpha: a,b")
	if err := c.Delete("b"); err == nil {
		c = edited(t, c, "primitive b stonith:x")
	}
	if got, want := fencingLevels(c), "alpha 1 a,b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
