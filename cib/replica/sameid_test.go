// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that two attributes keep separate values even though they have the same default ID, as "disk/a"
// and "disk:a" do. The attributes are added to the status section either by one batch of updates or by a merge.
func TestAttributesWithSameDefaultIDKeepSeparateValues(t *testing.T) {
	for name, create := range map[string]func(w *simCluster, n *node){
		"in one batch": func(w *simCluster, n *node) {
			for _, name := range []string{"other", "disk/a", "disk:a"} {
				w.setAttrOf(n, n, name, "1")
			}
		},
		"in a merge": func(w *simCluster, n *node) {
			w.isolate(n)
			w.setAttrOf(n, n, "disk/a", "1")
			w.setAttrOf(w.nodes[1], n, "disk:a", "1")
			w.drain()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			n := w.nodes[0]
			create(w, n)
			w.healAndDrain()
			w.setAttrOf(n, n, "disk/a", "2")
			w.drain()
			if a, b := attrOf(n, n, "disk/a"), attrOf(n, n, "disk:a"); a != "2" || b != "1" {
				t.Errorf("the values are %q and %q, want 2 and 1", a, b)
			}
		})
	}
}
