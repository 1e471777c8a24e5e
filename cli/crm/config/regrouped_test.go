// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import "testing"

// This test checks that editing a constraint conflicts with a concurrent commit that copies
// the constraint. One client edits an ordering constraint on a group. The other client deletes
// the group, which copies the constraint to the former members, and in some cases creates a
// new group. The conflict must be reported whichever client commits last.
func TestRebaseReportsConflictIfConstraintIsCopiedAndEdited(t *testing.T) {
	base := edited(t, begin(t), "primitive a lsb:a;primitive b lsb:b;primitive c lsb:c;primitive d lsb:d;group g a d;order o Optional: c g")
	for _, edit := range []string{"delete g", "delete g;group h a b", "delete g;group g a b"} {
		copied, changed := edited(t, base, edit), edited(t, base, "delete o;order o Mandatory: c g")
		for title, sides := range map[string][2]*Config{"copy last": {copied, changed}, "edit last": {changed, copied}} {
			if merged, conflicts := sides[0].Rebase(sides[1].root); len(conflicts) == 0 {
				t.Errorf("%s, %s: got %q and %q without a conflict", edit, title, merged.Line("o", nil), merged.Line("o-d", nil))
			}
		}
	}
}

// This test checks that deleting or renaming a constraint conflicts with a concurrent commit
// that copies the constraint. The constraint orders a group. The concurrent commit deletes the
// group, which copies the constraint to the former members.
func TestRebaseReportsConflictIfConstraintIsCopiedAndRemoved(t *testing.T) {
	base := edited(t, begin(t), "primitive a lsb:a;primitive c lsb:c;primitive d lsb:d;group g a d;order o Optional: c g")
	for _, edit := range []string{"delete o", "delete o;order p Mandatory: c g", "rename o p"} {
		copied, changed := edited(t, base, "delete g"), edited(t, base, edit)
		for title, sides := range map[string][2]*Config{"copy last": {copied, changed}, "edit last": {changed, copied}} {
			if merged, conflicts := sides[0].Rebase(sides[1].root); len(conflicts) == 0 {
				t.Errorf("%s, %s: got %q, %q and %q without a conflict", edit, title,
					merged.Line("o", nil), merged.Line("o-d", nil), merged.Line("p", nil))
			}
		}
	}
}
