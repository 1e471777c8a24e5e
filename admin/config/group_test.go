// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import "testing"

func TestCreatingGroupDeletesOnlyRedundantConstraints(t *testing.T) {
	for meta, want := range map[string]struct{ order, colocation bool }{
		"ordered=true":             {},
		"ordered=false":            {order: true},
		"collocated=false":         {colocation: true},
		"ordered=no collocated=no": {order: true, colocation: true},
	} {
		t.Run(meta, func(t *testing.T) {
			c := configured(t, `primitive a ocf:pacemaker:Dummy
primitive b ocf:pacemaker:Dummy
order o Mandatory: a b
colocation c inf: b a
`)
			if err := c.Update(mustRead(t, c, "group g a b meta "+meta)); err != nil {
				t.Fatal(err)
			}
			if _, kept := c.Find("o"); kept != want.order {
				t.Errorf("order kept = %v, want %v", kept, want.order)
			}
			if _, kept := c.Find("c"); kept != want.colocation {
				t.Errorf("colocation kept = %v, want %v", kept, want.colocation)
			}
		})
	}
}
