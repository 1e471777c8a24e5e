// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// Each management controller has a host list that names only its own machine. A host map that all controllers share
// must not extend those lists, unless it draws a warning.
func TestSharedHostMapDoesNotExtendHostList(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		params := ""
		if faulty {
			params = `pcmk_host_map="node2:host2;node3:host3"`
		}
		c := ipmiCluster(t, params)
		out, _ := c.try(1, "crm_verify -LV")
		t.Log(out)
		if strings.Contains(out, "bmc2") {
			return
		}
		freezeNode3(c)
		c.awaitText("actions.log", "start node1")
		c.pause(time.Second)
		if log := c.read("ipmi.log"); !strings.HasPrefix(log, "off 192.0.2.3") {
			t.Errorf("the service is active on %v after %q", c.activeNodes(), log)
		}
	})
}
