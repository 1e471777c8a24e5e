// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"testing"
)

// This test checks that a service is recovered as long as one of its two alternative prerequisites is available.
// The service "svc" runs on node1 and is ordered after either "near" (on node1) or "far" (on node2). The test puts
// node2 in maintenance, stops the cluster daemons on node2, and then makes svc fail. The cluster must restart svc.
// In the control case, the daemons on node2 keep running.
func TestServiceRestartsIfOneOfTwoAlternativePrerequisitesRuns(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, hookedService+"\nlocation home svc inf: node1\n"+
			"primitive near ocf:test:service params mark=near\nlocation here near inf: node1\n"+
			"primitive far ocf:test:service params mark=far\nlocation there far inf: node2\n"+
			"order either Mandatory: [ near far ] svc")
		defer c.logStatusAtEnd(1)
		c.awaitCreation("active-node1")
		c.run(1, "crm node maintenance node2")
		c.awaitIdle(1)
		if faulty {
			c.stop(2)
			c.awaitIdle(1)
		}
		c.check(os.Remove(c.path("active-node1")))
		c.awaitCreation("active-node1")
	})
}
