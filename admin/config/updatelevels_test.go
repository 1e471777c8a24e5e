// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"
)

// This test checks that an update does not silently remove a node's fencing levels. The node alpha has a level
// with two devices, one for each power supply. The user loads a topology with levels for the node beta. The update
// must either keep alpha's levels or tell the user that it removes them. Without its levels, alpha would be
// considered fenced when only one of its power supplies is off.
func TestFencingLevelsAreNotRemovedSilently(t *testing.T) {
	for name, file := range map[string]string{
		"control":  "fencing_topology alpha: a1,b1 beta: a2,b2\n",
		"scenario": "fencing_topology beta: a2,b2\n",
	} {
		t.Run(name, func(t *testing.T) {
			c := configured(t, "fencing_topology alpha: a1,b1\n")
			if err := c.Update(mustRead(t, c, file)); err != nil {
				t.Fatal(err)
			}
			levels, notes := c.Line("fencing_topology", nil), strings.Join(c.Notes(), "\n")
			if !strings.Contains(levels, "a1,b1") && !strings.Contains(notes, "alpha") {
				t.Errorf("the levels of alpha were removed without a note; the topology is now %q", levels)
			}
		})
	}
}
