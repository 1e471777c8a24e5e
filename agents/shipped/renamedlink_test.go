// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/agents"
)

// This test checks that the monitor and stop actions still find the address after its interface has been renamed.
// An interface keeps its addresses when it is renamed.
func TestIPaddr2StopRemovesAddressFromRenamedInterface(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, origin := range []string{"started", "probed"} {
		t.Run(origin, func(t *testing.T) {
			runShell(t, "/", "ip link add old0 type veth peer old1")
			r := newResource(t, shippedScript, "heartbeat", "IPaddr2", map[string]string{
				"ip": "203.0.113.9", "nic": "old0", "cidr_netmask": "24", "arp_count": "0",
			})
			if origin == "started" {
				r.want("start", agents.OK)
			} else {
				runShell(t, "/", "ip address add 203.0.113.9/24 dev old0")
				r.want("monitor", agents.OK)
			}
			runShell(t, "/", "ip link set old0 down; ip link set old0 name lan0")
			r.want("monitor", agents.OK)
			r.want("stop", agents.OK)
			if left := addressesOf(t, "lan0", netlink.FAMILY_V4); len(left) > 0 {
				t.Errorf("the interface still has %v", left)
			}
			runShell(t, "/", "ip link delete lan0")
		})
	}
}
