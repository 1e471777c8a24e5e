// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// rolesAgent is a resource agent like listAgent, but it also supports promotion. Its stop action blocks as long as
// the file "slow-stop" exists.
const rolesAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node $OCF_RESKEY_items" >>list.log
case $1 in
meta-data) echo '<resource-agent name="roles"><version>1.1</version><parameters/><actions/></resource-agent>'; exit ;;
promote) touch "leads-$node" ;;
demote) rm -f "leads-$node"; touch "demoted-$node" ;;
stop) touch "stopping-$node"; while [ -e slow-stop ]; do sleep 0.2; done; rm -f "leads-$node" ;;
esac
for item in $(echo "$OCF_RESKEY_items" | tr , ' '); do
	case $1 in
	start) touch "$item-$node" ;;
	stop) rm -f "$item-$node" ;;
	monitor) [ -e "$item-$node" ] || exit 7 ;;
	esac
done
[ "$1" != monitor ] || [ ! -e "leads-$node" ] || exit 8
`

// This test checks that a promoted instance is stopped with the parameters that it was started with. The parameter
// "items" lists the dummy items that the resource activates. An administrator changes the list from "a,b" to "a",
// and refreshes the resource before the resulting restart. The executor crashes between the demotion and the stop,
// but the executor's journal survives. The stop must still deactivate both items.
func TestStopUsesOldParametersIfExecutorCrashesAfterDemotion(t *testing.T) {
	for _, faults := range []string{"refresh and crash", "refresh", "crash"} {
		t.Run(faults, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/roles", 0o755, strings.ReplaceAll(rolesAgent, "@DIR@", c.dir))
			c.run(1, "crm_attribute -N node3 -n master-shares -v 100")
			c.loadConfig(1, "primitive shares ocf:test:roles params items=a,b op monitor interval=2s op monitor interval=3s role=Promoted\n"+
				"clone db shares meta promotable=true clone-max=1\n"+hookedService+"op stop timeout=60s\n"+
				"primitive reader ocf:test:hooked op stop timeout=60s\n"+
				"location home db 100: node3\nlocation apart svc 100: node2\nlocation aside reader 100: node1\n"+
				"order first Mandatory: db:promote svc:start\norder second Mandatory: db:start reader:start\n"+
				"order third Optional: db:demote reader:stop symmetrical=false")
			c.awaitCreation("active-node1") // the resource "reader" is active
			c.awaitCreation("active-node2")
			c.awaitIdle(1)
			c.write("hook-stop-node2", 0o644, awaitResume)
			c.write("hook-stop-node1", 0o644, "until [ -e resume-reader ]; do sleep 0.2; done")
			c.run(1, "crm_resource -r shares -p items -v a")
			c.awaitCreation("ran-stop-node2")
			if strings.Contains(faults, "refresh") {
				c.run(1, "crm_resource --refresh -r shares -N node3")
			}
			c.pause(3 * time.Second)
			c.write("resume", 0o644, "")
			c.awaitCreation("demoted-node3")
			c.awaitCreation("ran-stop-node1")
			c.pause(time.Second)
			if strings.Contains(faults, "crash") {
				executorDisturbances["crash"](c)
				c.pause(3 * time.Second)
			}
			c.write("resume-reader", 0o644, "")
			c.checkNoItemIsLeftOnNode3("db")
		})
	}
}

// This test checks that a primitive is stopped with the parameters that it was started with, even if the executor
// crashes during the stop. The parameter "items" lists the dummy items that the resource activates. An
// administrator changes the list from "a,b" to "a", and refreshes the resource before the resulting restart. The
// stop must still deactivate both items.
func TestInterruptedStopUsesOldParametersAfterRefresh(t *testing.T) {
	c := newHookedCluster(t, "")
	c.write("ocf/test/roles", 0o755, strings.ReplaceAll(rolesAgent, "@DIR@", c.dir))
	c.loadConfig(1, "primitive shares ocf:test:roles params items=a,b op monitor interval=2s op stop timeout=60s\n"+hookedService+
		"op stop timeout=60s\nlocation home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
	c.awaitService(2)
	c.awaitIdle(1)
	c.write("hook-stop-node2", 0o644, awaitResume)
	c.write("slow-stop", 0o644, "")
	c.run(1, "crm_resource -r shares -p items -v a")
	c.awaitCreation("ran-stop-node2")
	c.run(1, "crm_resource --refresh -r shares")
	c.pause(3 * time.Second)
	c.write("resume", 0o644, "")
	c.awaitCreation("stopping-node3")
	executorDisturbances["crash"](c)
	c.pause(3 * time.Second)
	c.check(os.Remove(c.path("slow-stop")))
	c.checkNoItemIsLeftOnNode3("shares")
}

// checkNoItemIsLeftOnNode3 moves the resource to node1 and sets its parameter "items" back to "a,b". The function
// fails the test if item b is still active on node3 afterward.
func (c *cluster) checkNoItemIsLeftOnNode3(resource string) {
	c.t.Helper()
	c.pause(2 * time.Second)
	c.awaitIdle(1)
	c.loadConfig(1, "location home "+resource+" -inf: node3\nlocation away "+resource+" 100: node1")
	c.awaitCreation("a-node1")
	c.run(1, "crm_resource -r shares -p items -v a,b")
	c.awaitCreation("b-node1")
	c.awaitIdle(1)
	if c.hasFile("b-node3") {
		c.t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
	}
}
