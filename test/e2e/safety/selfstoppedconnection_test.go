// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a remote node's service does not run twice. The cluster node that holds the remote connection
// loses quorum, and stops the connection on its own. The remote daemon is then stopped. Fencing is disabled. In the
// control case, the daemon is stopped after another cluster node has taken over the connection.
func TestRemoteDaemonStopsAfterHolderLosesQuorum(t *testing.T) {
	withControl(t, func(t *testing.T, during bool) {
		c := clusterWithRemoteNodeBehindAddress(t)
		c.loadConfig(2, noFencing)
		c.awaitIdle(2)
		c.dropPackets("ip saddr 127.0.0.11 ip daddr { 127.0.0.12, 127.0.0.13 }")
		c.dropPackets("ip daddr 127.0.0.11 ip saddr { 127.0.0.12, 127.0.0.13 }")
		c.awaitCreation("address-starts")
		if !during {
			c.awaitIdle(2)
		}
		c.signalProcesses(4, "remoted", syscall.SIGTERM)
		lab.Until(t, 3*time.Minute, "the service starts on a cluster node", func() error {
			if slices.ContainsFunc(c.activeNodes(), func(node string) bool { return node != "node4" }) {
				return nil
			}
			return c.runsOn(2, 3)()
		})
		c.checkAtMostOneInstance(2 * time.Second)
	})
}
