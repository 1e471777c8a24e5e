// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a fencing waits for an "on" agent that was started in another partition. Each machine has two
// power supplies. While node3 is being fenced, node2 is cut off for 5 s. It completes the level on its own, and its
// agent for "on" of the first outlet is slow. The other side completes the level too, node2 returns, and node3 boots
// and runs the service again. Then node3 is cut off. The slow agent acts between the two "off" steps of this second
// fencing, so node3 never loses power. In the control case, node2 is not cut off, so the DC knows of the slow agent.
func TestFencingWaitsForPowerOnFromAnotherPartition(t *testing.T) {
	const split = "partition node=node2 for=5s after=1s\n"
	v := variant{text: `cluster nodes=3 boot-time=10s
device kind=strips level=1 time=2s
resource name=web prefer=node3 stop=10s
power-off node=node3 for=12s
break-device device=strips-a how=slow for=3s on=switched after=0s
` + split + "partition node=node3 for=60s after=24s"}
	keepsGuarantees(t, v.without(split), v, nil)
}

// This test checks that a fencing waits for an "on" agent that has outlived its controller. Each of two machines has
// two power supplies. An administrator switches on the outlets of node2, and the agent for the first outlet is slow.
// The controller of node1, which has started that agent, is restarted. Later the network splits. The slow agent acts
// between the two "off" steps of the fencing, so node2 never loses power. In the control case, no controller restarts.
func TestFencingWaitsForPowerOnFromAnEarlierController(t *testing.T) {
	const (
		begin = `cluster nodes=2
device kind=strips level=1 time=2s
resource name=web prefer=node2 stop=15s
break-device device=strips-a how=slow for=2s
unfence node=node2 via=node1 after=1s
`
		split = "partition node=node2 for=60s after=21s"
	)
	keepsGuarantees(t,
		variant{text: begin + "write after=2s\n" + split},
		variant{text: begin + "kill node=node1 daemon=crmd after=2s\n" + split}, nil)
}
