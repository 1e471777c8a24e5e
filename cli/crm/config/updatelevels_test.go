// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"
)

// A node without fencing levels counts as fenced when one of its two power supplies is off. An update that adds the
// levels of another node must therefore keep the existing levels, or say that it removes them.
func TestUpdateDoesNotSilentlyRemoveFencingLevels(t *testing.T) {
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
