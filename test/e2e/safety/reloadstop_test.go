// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// clusterWithReloadableList returns a cluster that runs the resource "shares" on node3 with the given items. The
// agent is a reloadable variant of listAgent, with the shell code in ending appended.
func clusterWithReloadableList(t *testing.T, items, ending string) *cluster {
	c := newHookedCluster(t, "")
	c.write("ocf/test/list", 0o755, strings.NewReplacer("@DIR@", c.dir, "start)", "start | reload-agent)", "<parameters/><actions/>",
		`<parameters><parameter name="items" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`,
	).Replace(listAgent)+ending+"\n")
	c.loadConfig(1, "primitive shares ocf:test:list params items="+items+" op monitor interval=2s meta migration-threshold=1\n"+
		"location home shares 100: node3\nlocation second shares 10: node1")
	c.awaitCreation("a-node3")
	c.awaitIdle(1)
	return c
}

// This test checks that a node is not fenced if the executor's extra cleanup stop fails. The executor runs that stop
// only after a failed reload. An invalid parameter makes the reload fail. The executor stops the resource successfully
// with the old parameters, and then runs a second stop with the new parameters, which fails. That failure must be
// harmless even if the executor crashes during the second stop.
func TestNodeIsNotFencedIfExtraStopAfterFailedReloadFails(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithReloadableList(t, "a", `case "$1 $node $OCF_RESKEY_items" in
"reload-agent node3 a,wrong") exit 1 ;;
"stop node3 a") touch stopped ;;
"stop node3 a,wrong") sleep 8; exit 1 ;;
esac`)
			c.run(1, "crm_resource -r shares -p items -v a,wrong")
			c.awaitCreation("stopped")
			c.pause(2 * time.Second)
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.awaitCreation("a-node1")
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced although its stop has succeeded:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a refresh during a reload does not make the cluster lose the new parameters. The reload
// adds item b to a resource, and succeeds. The next stop must deactivate item b too.
func TestRefreshDuringReloadDoesNotLoseNewParameters(t *testing.T) {
	withControl(t, func(t *testing.T, refreshes bool) {
		c := clusterWithReloadableList(t, "a", `if [ "$1" = reload-agent ]; then sleep 4; fi`)
		c.run(1, "crm_resource -r shares -p items -v a,b")
		c.awaitCreation("b-node3")
		if refreshes {
			c.run(1, "crm_resource --refresh -r shares")
		}
		c.pause(6 * time.Second)
		c.awaitIdle(1)
		c.run(1, "crm_standby -N node3 -v on")
		c.awaitCreation("b-node1")
		c.awaitIdle(1)
		if c.hasFile("b-node3") {
			t.Errorf("the item b is active on node1 and node3:\n%s", c.run(1, "crm_mon -1f"))
		}
	})
}
