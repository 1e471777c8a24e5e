// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"testing"

	"github.com/quorate/quorate/admin/grammar"
)

const fiveResources = "primitive a lsb:a;primitive b lsb:b;primitive c lsb:c;primitive d lsb:d;primitive x lsb:x;"

// redefined creates a new Config from c's edited configuration. In the new Config, it replaces
// the constraint named "o" with the given definition.
func redefined(t *testing.T, c *Config, line string) *Config {
	t.Helper()
	c = New(c.root, nil)
	old, _ := c.Find("o")
	if err := c.Exchange([]grammar.Object{old}, mustRead(t, c, line)); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestConcurrentEditsToBothEndsOfAConstraintCauseAConflict(t *testing.T) {
	base := edited(t, begin(t), fiveResources+"order o Mandatory: x d")
	merged, conflicts := redefined(t, base, "order o Mandatory: c d").Rebase(redefined(t, base, "order o Mandatory: x a").root)
	if len(conflicts) == 0 {
		t.Errorf("got %q without a conflict", merged.Line("o", nil))
	}
}

func TestForcedMergeDoesNotMixTwoVersionsOfConstraint(t *testing.T) {
	base := edited(t, begin(t), fiveResources+"order o Mandatory: c d")
	for _, edit := range []string{"rename d e", "group g a d"} {
		ours := edited(t, base, edit)
		merged, conflicts := ours.Rebase(redefined(t, base, "order o Mandatory: d c").root)
		if got, want := merged.Line("o", nil), ours.Line("o", nil); got != want {
			t.Errorf("%s: got %q and the conflicts %v, want %q", edit, got, conflicts, want)
		}
	}
}

func TestRebaseMergesAnEditWithAGroupRename(t *testing.T) {
	base := edited(t, begin(t), fiveResources+"group g a b;location o g 5: alpha")
	for _, theirs := range []string{"rename g web", "rename g web;location p x -inf: alpha"} {
		merged, conflicts := redefined(t, base, "location o g 50: alpha").Rebase(edited(t, base, theirs).root)
		if got := merged.Line("o", nil); got != "location o web 50: alpha" || len(conflicts) > 0 {
			t.Errorf("%s: got %q and the conflicts %v", theirs, got, conflicts)
		}
	}
}

func TestRebaseMergesRenamesDespiteNewConstraint(t *testing.T) {
	base := edited(t, begin(t), fiveResources+"group g a;order o Mandatory: g b")
	merged, conflicts := edited(t, base, "rename g first;order p Mandatory: c d").Rebase(edited(t, base, "rename b second").root)
	if got := merged.Line("o", nil); got != "order o Mandatory: first second" || len(conflicts) > 0 {
		t.Errorf("got %q and the conflicts %v", got, conflicts)
	}
}
