// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a shared pcmk_host_map does not make the cluster fence a node through the wrong device.
// Each IPMI device has a pcmk_host_list that names only its own machine, and all devices have the same host map.
// Either crm_verify must warn about this configuration, or node3 must be fenced through its own device.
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
