// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// If fencing is disabled and a node's CIB daemon stays down, the node stops its resources and leaves the cluster.
// This test puts the node into maintenance while the resources are stopping. The node must either stay in the cluster
// or finish stopping them. Otherwise a resource would run on two nodes.
func TestMaintenanceOnLeavingNodeDoesNotDuplicateService(t *testing.T) {
	for _, kind := range []string{"control", "scenario"} {
		t.Run(kind, func(t *testing.T) {
			c := newClusterForOutage(t, "cibd", noFencing+service+
				"\nprimitive app ocf:test:service params mark=app\ngroup g svc app\nlocation home g 100: node3")
			c.awaitService(3)
			c.write("slow-stop", 0o644, "10")
			c.write("actions.log", 0o644, "")
			c.signal(3, "cibd", syscall.SIGTERM)
			lab.Until(t, limit, "the withdrawal begins", c.fileContains("actions.log", "stop node3"))
			if kind == "scenario" {
				c.run(1, "crm node maintenance node3")
			}
			c.checkAtMostOneInstance(40 * time.Second)
		})
	}
}
