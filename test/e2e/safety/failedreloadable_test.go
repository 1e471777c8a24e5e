// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// hookedListener is a resource agent like listenerAgent. In addition, a test can inject shell code into the next
// run of an action by writing the file hook-ACTION-NODE, as with hookedAgent.
var hookedListener = strings.NewReplacer("case $1 in\n", `if mv "hook-$1-$node" "ran-$1-$node" 2>/dev/null; then . "./ran-$1-$node"; fi
case $1 in
`).Replace(listenerAgent)

func listenerOnPort(port, operations string) string {
	return "primitive svc ocf:test:port params port=" + port + " " + operations + "\n"
}

// newListenerCluster returns a cluster whose instance on node3 is promoted and uses port 1.
func newListenerCluster(t *testing.T, operations string) *cluster {
	c := newHookedCluster(t, "")
	c.write("ocf/test/port", 0o755, strings.ReplaceAll(hookedListener, "@DIR@", c.dir))
	c.loadConfig(1, listenerOnPort("1", operations)+"clone db svc meta promotable=true")
	c.setPromotionScore(3, "100")
	c.setPromotionScore(1, "10")
	c.awaitCreation("promoted-node3")
	c.awaitIdle(1)
	return c
}

// This test checks that a pending reload runs before the next monitor when a failed instance is demoted. While the
// clone is unmanaged, a monitor with on-fail=demote fails once on the promoted instance. A single commit then
// changes the reloadable parameter "port" and makes the clone managed again. If a monitor ran before the reload,
// it would fail, and the cluster would fence a healthy node.
func TestDemotedInstanceIsReloadedBeforeMonitoring(t *testing.T) {
	const operations = "op monitor interval=2s on-fail=fence op monitor interval=3s role=Promoted on-fail=demote"
	withControl(t, func(t *testing.T, changesPort bool) {
		c := newListenerCluster(t, operations)
		c.run(1, "crm_resource -r db --meta -p is-managed -v false")
		c.awaitIdle(1)
		c.write("hook-monitor-node3", 0o644, "exit 1")
		c.awaitOutput(1, "crm_mon -1", "Failed Resource Actions")
		commit := "clone db svc meta promotable=true is-managed=true\nlocation leader db role=Promoted 500: node1\n"
		if changesPort {
			commit += listenerOnPort("2", operations)
		}
		c.loadConfig(1, commit)
		c.awaitCreation("promoted-node1")
		c.checkNoFencing(6 * time.Second)
		if changesPort {
			lab.Until(t, 10*time.Second, "node3 uses the new port", c.fileContains("active-node3", "2"))
		}
	})
}
