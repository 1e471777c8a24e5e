// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a resource does not run twice if its node is put into maintenance while the node is
// leaving the cluster. Fencing is disabled, and the CIB daemon of node3 stays down, so node3 begins to stop its
// resources in order to leave. An administrator puts node3 into maintenance during those stops. Node3 must either
// stay in the cluster or finish stopping its resources.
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
