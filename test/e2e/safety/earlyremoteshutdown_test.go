// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test stops a remote node's daemon just before the cluster stops the node's connection in order to move it. The
// cluster must move the resources off the remote node, and must not fence it. The connection's stop action has a start
// delay of three seconds. In the control case, the daemon is stopped after the connection has stopped.
func TestRemoteDaemonStopsJustBeforeItsConnectionRestarts(t *testing.T) {
	withControl(t, func(t *testing.T, isEarly bool) {
		c := clusterWithRemoteNodeBehindAddress(t)
		c.loadConfig(2, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op stop interval=0 start-delay=3s")
		c.awaitIdle(2)
		stops := strings.Count(c.read("node1.log"), "rsc:node4 action:stop")
		c.loadConfig(2, "location ip-away ip -inf: node1")
		lab.Until(t, limit, "the stop of the connection is submitted", func() error {
			if strings.Count(c.read("node1.log"), "rsc:node4 action:stop") == stops {
				return errors.New("node1 has not logged it")
			}
			return nil
		})
		if !isEarly {
			c.awaitCreation("address-starts")
		}
		c.signalProcesses(4, "remoted", syscall.SIGTERM)
		lab.Until(t, limit, "the service has moved or its node is fenced", func() error {
			if c.fencings() > 0 {
				return nil
			}
			return c.runsOn(1, 2, 3)()
		})
		if c.fencings() > 0 {
			t.Errorf("fenced: %q; the service runs on %v; actions: %q", c.read("fencing.log"), c.activeNodes(), c.read("actions.log"))
		}
	})
}
