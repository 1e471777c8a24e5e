// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestQueuedMonitorDoesNotCountAsFailed(t *testing.T) {
	parallel(t)
	const primitive = `<primitive id="%[1]s" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="%[1]s-m" name="monitor" interval="10s" timeout="5min"/></operations></primitive>`
	mounts := []string{"nfs1", "nfs2", "nfs3", "nfs4"} // enough to occupy all of the executor's monitor slots
	config := fencedConfig()
	for _, id := range mounts {
		config = strings.Replace(config, "</resources>", fmt.Sprintf(primitive, id)+"</resources>", 1)
	}
	c := newCluster(t, 2, 3, preferNode(preferNode(config, "node1", mounts...), "node2", "r0")).bootAndSettle()
	for _, id := range mounts {
		c.slow[id+" monitor"] = 4 * time.Minute
	}
	c.runFor(15 * time.Second)
	c.placeR0("node1")
	c.awaitAgent(c.nodes[0], "r0", "start", time.Second)
	c.runFor(3 * time.Minute)
	clear(c.slow)
	c.runFor(2 * time.Minute)
	if n := c.countLogged("node1 stopped r0"); n > 0 {
		c.fatalf("r0 was healthy and was stopped %d times", n)
	}
	c.checkMonitors()
	c.checkHistoriesMatchCIB()
}
