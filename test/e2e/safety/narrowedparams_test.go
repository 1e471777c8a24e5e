// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// listAgent manages each item in its comma-separated parameter "items", as the exportfs agent does with its
// clients. The file ITEM-NODE exists while an item is active. An action starts, stops or checks only the items
// that it is given.
const listAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node $OCF_RESKEY_items" >>list.log
[ "$1" != meta-data ] || echo '<resource-agent name="list"><version>1.1</version><parameters/><actions/></resource-agent>'
for item in $(echo "$OCF_RESKEY_items" | tr , ' '); do
	case $1 in
	start) touch "$item-$node" ;;
	stop) rm -f "$item-$node" ;;
	monitor) [ -e "$item-$node" ] || exit 7 ;;
	esac
done
`

// This test checks that a resource is stopped with the parameters that it was started with. An administrator
// changes the parameter items from "a,b" to "a". The managed resource is probed before the resulting restart, and
// the probe succeeds with the new value. The stop must still deactivate both items.
func TestStopUsesOldParametersAfterProbe(t *testing.T) {
	for _, disturbance := range []string{"nothing", "refresh", "restart"} {
		t.Run(disturbance, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
			c.loadConfig(1, "primitive shares ocf:test:list params items=a,b op monitor interval=2s\n"+hookedService+
				"\nlocation home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
			c.awaitService(2)
			c.awaitIdle(1)
			c.write("hook-stop-node2", 0o644, awaitResume)
			c.run(1, "crm_resource -r shares -p items -v a")
			c.awaitCreation("ran-stop-node2")
			switch disturbance {
			case "refresh":
				c.run(1, "crm_resource --refresh -r shares")
			case "restart":
				handoverFaults["restart"](c)
			}
			c.pause(3 * time.Second)
			c.write("resume", 0o644, "")
			c.pause(2 * time.Second)
			c.awaitIdle(1)
			c.loadConfig(1, "location home shares 100: node1")
			c.awaitCreation("a-node1")
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.awaitCreation("b-node1")
			c.awaitIdle(1)
			if c.hasFile("b-node3") {
				t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a stop undoes the effects of an unfinished reload. The reload adds item b to a resource,
// and then fails or is interrupted by an executor crash. Item b must be deactivated on node3 before the resource
// moves to node1.
func TestStopReleasesWhatAnUnfinishedReloadActivated(t *testing.T) {
	for title, ending := range map[string]string{"control": "exit 0", "failure": "exit 1", "crash": "sleep 4; exit 0"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/list", 0o755, strings.NewReplacer("@DIR@", c.dir, "start)", "start | reload-agent)", "<parameters/><actions/>",
				`<parameters><parameter name="items" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`,
			).Replace(listAgent)+`if [ "$1" = reload-agent ]; then `+ending+"; fi\n")
			c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s meta migration-threshold=1\n"+
				"location home shares 100: node3\nlocation second shares 10: node1")
			c.awaitCreation("a-node3")
			c.awaitIdle(1)
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.awaitCreation("b-node3")
			if disturb := handoverFaults[title]; disturb != nil {
				disturb(c)
			}
			c.pause(3 * time.Second)
			c.run(1, "crm_standby -N node3 -v on")
			c.awaitCreation("b-node1")
			c.awaitIdle(1)
			if c.hasFile("b-node3") {
				t.Errorf("the item b is active on node1 and node3:\n%s", c.read("list.log"))
			}
		})
	}
}
