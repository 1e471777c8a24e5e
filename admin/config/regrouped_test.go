// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import "testing"

// This test checks that a rebase reports a conflict if one client edits a constraint while another client copies it.
// The first client edits an ordering constraint on a group. The second client deletes the group, and the deletion
// copies the constraint to each former member. In some cases, the second client then creates a new group. The conflict
// must be reported regardless of which client commits last.
func TestEditingAConstraintConflictsWithDeletingItsGroup(t *testing.T) {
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

// This test checks that a rebase reports a conflict if one client deletes or renames a constraint while another client
// copies it. The constraint is an ordering constraint on a group. The second client deletes the group, and the deletion
// copies the constraint to each former member.
func TestRemovingAConstraintConflictsWithDeletingItsGroup(t *testing.T) {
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
