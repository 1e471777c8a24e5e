// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// replicatedStack configures a promotable clone, and a group that runs beside its promoted instance.
const replicatedStack = fenceDevice + hookedClone + `notify=true
primitive fs ocf:test:service params mark=fs
primitive ip ocf:test:service params mark=ip
primitive app ocf:test:service params mark=app
group stack fs ip app
colocation stack-with-db inf: stack db:Promoted
order db-before-stack Mandatory: db:promote stack:start`

// This test checks that the status says why a service stays down if no instance of its database can be promoted.
// Node1 is promoted and then loses power. Node2 is healthy, but may not be promoted. That is the state in which a
// replication agent or DRBD's fence handler leaves a standby whose data is outdated. In the control case, node2 may
// be promoted and takes over.
func TestStatusSaysWhyNoInstanceIsPromotedAfterFailover(t *testing.T) {
	const handlerBan = "\nlocation drbd-fence-by-handler db rule $role=Promoted -inf: #uname ne node1"
	for _, tc := range []struct{ name, score, constraint string }{
		{"control", "5", ""},
		{"no promotion score", "", ""},
		{"negative promotion score", "-INFINITY", ""},
		{"constraint of a fence handler", "5", handlerBan},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 2)
			c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, replicatedStack+tc.constraint)
			c.setPromotionScore(1, "10")
			if tc.score != "" {
				c.run(1, "crm_attribute -l forever -n master-svc -N node2 --update="+tc.score)
			}
			c.awaitCreation("app-node1")
			c.awaitIdle(1)

			c.powerOff(1)
			lab.Until(t, limit, "node1 is fenced", c.fileContains("fencing.log", "fenced"))
			c.awaitOutput(2, "crm_mon -1", "OFFLINE: [ node1 ]")
			c.pause(10 * time.Second)
			c.awaitIdle(2)
			status, mayTakeOver := c.run(2, "crm_mon -1r"), tc.name == "control"
			t.Log(status, c.run(2, "crm_resource --explain -r stack"))
			if c.hasFile("app-node2") != mayTakeOver {
				t.Errorf("the group runs on node2: %t, want %t", !mayTakeOver, mayTakeOver)
			}
			if strings.Contains(status, "no instance of db can be promoted") == mayTakeOver {
				t.Errorf("the status reports a block: %t, want %t", mayTakeOver, !mayTakeOver)
			}
		})
	}
}
