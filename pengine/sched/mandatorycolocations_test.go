// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

func TestMandatoryColocationHolds(t *testing.T) {
	const withPromotedBundle = "colocation c x box INFINITY with-rsc-role=Promoted"
	promotedBundle := dbBundle("podman.replicas=2 podman.promoted-max=1", "")
	for name, c := range map[string]struct{ config, want, never string }{
		"clone with a promoted bundle": {promotedBundle + "clone x\n  primitive p\n" + withPromotedBundle, "start p on n1", "start p on n2"},
		"bundle with a promoted bundle": {
			promotedBundle + "bundle x podman.image=i podman.replicas=2\n" + withPromotedBundle, "start x-podman", "start x-podman-1 on n2",
		},
		"promoted role with a clone": {
			"clone x meta.promotable=true\n  primitive db\nclone y\n  primitive p\nlocation l y n1 -INFINITY\n" +
				"colocation c x y INFINITY rsc-role=Promoted", "promote db on n2", "promote db on n1",
		},
		"promoted bundle with a promoted clone": {
			promotedBundle + "clone y meta.promotable=true\n  primitive p\nlocation l y n1 -INFINITY\n" +
				`xml status-2 <nvpair id="s" name="master-p" value="1"/>` +
				"\ncolocation c box y INFINITY rsc-role=Promoted with-rsc-role=Promoted", "promote db", "promote db on n1",
		},
		"second colocation of a group whose member has its own": {
			"group g\n  primitive p\nclone x\n  primitive xp\nclone y\n  primitive yp\nprimitive z\nlocation l z n2 INFINITY\n" +
				"location m g n1 10\ncolocation c1 p x INFINITY\ncolocation c2 g y INFINITY\ncolocation c3 g z INFINITY",
			"start p on n2", "start p on n1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			root, err := terse.CIB("option fencing-enabled=false dc-version=2.1.5-quorate\n" +
				"node n1 transient.master-db=10\nnode n2 transient.master-db=5\n" + c.config)
			if err != nil {
				t.Fatal(err)
			}
			if steps, _ := stepsUntilStable(t, root); !hasStep(steps, c.want) || hasStep(steps, c.never) {
				t.Errorf("want %q and not %q: %q", c.want, c.never, steps)
			}
		})
	}
}
