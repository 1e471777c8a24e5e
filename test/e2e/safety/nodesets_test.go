// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that loading a node definition updates an existing attribute of the node. This must hold even
// if the definition moves the attribute into a new, second attribute set.
func TestNodeAttributeCanMoveToAnotherSet(t *testing.T) {
	eachCase(t, map[string]string{"control": "", "second set": "attributes "}, func(c *cluster, separator string) {
		c.loadConfig(1, "node node3 attributes rack=1 standby=off")
		c.loadConfig(1, "node node3 attributes rack=1 "+separator+"standby=on")
		lab.Until(c.t, limit/4, "the service leaves the node in standby", c.runsOn(1, 2))
	})
}
