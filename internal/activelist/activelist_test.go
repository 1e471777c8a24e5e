// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package activelist

import (
	"slices"
	"testing"
)

func FuzzListSurvivesFormatting(f *testing.F) {
	f.Add("db:1", "heartbeat", "pgsql", "")
	f.Add("guest", "pacemaker", "remote", "vm")
	f.Add("unit", "", "mount@/a b%2F", "")
	f.Fuzz(func(t *testing.T, id, provider, typ, container string) {
		Parse(typ)
		list := []Entry{{id, "ocf", provider, typ, container, Promoted}, {ID: "next"}}
		if got := Parse(Format(list)); !slices.Equal(got, list) {
			t.Errorf("got %q, want %q", got, list)
		}
	})
}
