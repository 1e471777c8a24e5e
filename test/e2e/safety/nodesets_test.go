// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// A loaded value replaces the current one, even if the text has more attribute sets than the node.
func TestLoadedNodeAttributeTakesEffectFromAnySet(t *testing.T) {
	eachCase(t, map[string]string{"control": "", "second set": "attributes "}, func(c *cluster, separator string) {
		c.loadConfig(1, "node node3 attributes rack=1 standby=off")
		c.loadConfig(1, "node node3 attributes rack=1 "+separator+"standby=on")
		lab.Until(c.t, limit/4, "the service leaves the node in standby", c.runsOn(1, 2))
	})
}
