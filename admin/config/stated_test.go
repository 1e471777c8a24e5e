// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks how a rebase combines concurrent edits. In each case, the user redefines or renames an object, and
// another client changes the configuration at the same time. Each case names a CIB section and says whose version of
// that section must remain: the user's or the other client's. The case also lists the objects that must be reported as
// conflicts.
func TestRebaseResolvesConcurrentStructuralEdits(t *testing.T) {
	const (
		resources = "primitive a lsb:a;primitive b lsb:b;primitive c lsb:c;primitive f stonith:f;primitive h stonith:h;"
		unrelated = "property batch-limit=7"
	)
	for _, tc := range []struct{ base, ours, theirs, section, winner, conflicts string }{
		{"fencing_topology alpha: f beta: f", "delete fencing_topology;fencing_topology pattern:.* f,h", unrelated, "fencing-topology", "ours", "[]"},
		{"order o ( a b ) c", "delete o;order o ( a c ) b", unrelated, "constraints", "ours", "[]"},
		{"group g a b", "delete g;group g a b c", "delete g;group g b a", "resources", "ours", "[g]"},
		{"order o a b c", "delete o;order o a b c", "delete o;order o a c b", "constraints", "ours", "[o]"},
		{unrelated, "rename a x", "rename a y", "constraints", "theirs", "[a]"},
		{
			"location l a rule 5: x eq 1", "delete l;location l a rule -inf: x eq 1", "delete l;location l a rule 5: x eq 2 rule 5: x eq 1",
			"constraints", "ours", "[l]",
		},
	} {
		base := edited(t, begin(t), resources+tc.base)
		sides := map[string]*Config{"ours": edited(t, base, tc.ours), "theirs": edited(t, base, tc.theirs)}
		merged, conflicts := sides["ours"].Rebase(sides["theirs"].root)
		got := merged.section(tc.section, false)
		if !document.Equal(got, sides[tc.winner].section(tc.section, false)) || fmt.Sprint(conflicts) != tc.conflicts {
			t.Errorf("%+v: got the conflicts %v and\n%s", tc, conflicts, document.Format(got))
		}
	}
}
