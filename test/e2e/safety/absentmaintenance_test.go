// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"testing"
)

// The service needs either of two resources. One runs beside it, and the other on node2, which is in maintenance. The
// service fails after the stack of node2 has stopped. In the control, that stack keeps running.
func TestServiceRecoversWhileOneAlternativeIsOnNodeStoppedInMaintenance(t *testing.T) {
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
