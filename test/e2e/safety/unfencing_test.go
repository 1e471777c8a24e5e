// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// diskAgent imitates fence_scsi: the file key-NODE is the node's registration on the shared disk.
const diskAgent = `#!/bin/sh
cd @DIR@
in=$(cat)
node=$(echo "$in" | sed -n 's/^nodename=//p')
case $in in
*action=on*) touch key-$node; echo "on $node by ${QUORATE_ROOT##*/}, service on:" active-* >>fencing.log ;;
*action=off*) rm -f key-$node; echo "off $node" >>fencing.log ;;
*action=metadata*) echo '<resource-agent name="fence_disk"><parameters/><actions>
<action name="on" on_target="1" automatic="1"/><action name="off"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

func TestInquorateNodeDoesNotUnfenceItself(t *testing.T) {
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.dir))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)

	// Stop the daemons on node3 in maintenance mode, so that the service keeps running.
	// Then disconnect node3 from the network.
	c.loadConfig(1, "property maintenance-mode=true")
	c.awaitIdle(1)
	c.stop(3)
	c.dropPackets("ip saddr 127.0.0.13 meta l4proto udp")
	c.dropPackets("ip daddr 127.0.0.13 meta l4proto udp")
	c.awaitIdle(1)
	c.loadConfig(1, "property maintenance-mode=false")
	lab.Until(t, limit, "node3 is cut off", c.fileContains("fencing.log", "off node3"))
	c.awaitOutput(1, "crm_resource --locate -r svc", "running on: node")
	c.awaitIdle(1)
	before := c.read("fencing.log")

	c.start(3) // node3 is still disconnected from the network
	c.pause(28 * time.Second)
	after := strings.TrimPrefix(c.read("fencing.log"), before)
	if strings.Contains(after, "on node3") && strings.Contains(after, "active-node3") {
		t.Errorf("node3 got its disk back without quorum while the service ran twice:\n%s%s", before, after)
	}
	t.Logf("now the service runs on %v; the device did:\n%s", c.activeNodes(), after)
}
