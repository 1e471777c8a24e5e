// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// awaitHolderLog waits until node2, which runs the connection to the remote node, logs the given text one more
// time.
func (c *cluster) awaitHolderLog(text string) {
	c.t.Helper()
	before := strings.Count(c.read("node2.log"), text)
	lab.Until(c.t, limit, "node2 logs "+text, func() error {
		if strings.Count(c.read("node2.log"), text) == before {
			return os.ErrNotExist
		}
		return nil
	})
}

// This test checks that the cluster notices a short outage of a remote daemon. The outage falls between two runs of the
// connection's monitor. The cluster must either fence the remote node or connect to it again. In the test case "fault",
// the daemon has had an earlier outage while the connection was unmanaged. The monitor has therefore already failed and
// recovered once.
func TestSecondOutageOfRemoteNodeIsNoticed(t *testing.T) {
	const result = "Result of monitor operation for node4 on node2: "
	monitored := configures(service + " op monitor interval=1s\n" + explicitConnection + "op monitor interval=30s timeout=10s")
	firstOutage := func(c *cluster) {
		c.signalProcesses(4, "remoted", syscall.SIGKILL)
		// Wait until the executor's monitor of the connection has failed. Otherwise the executor would not report
		// a recovery when the remote daemon returns.
		c.awaitText("node2.log", `msg="operation failed"`)
		startsRemote(c)
		c.awaitHolderLog(result + "0")
		c.pause(2 * time.Second)
	}
	secondOutage := func(c *cluster) {
		if c.fencings() > 0 {
			c.t.Fatal("node4 was fenced too early")
		}
		c.signalProcesses(4, "remoted", syscall.SIGKILL)
		c.awaitHolderLog("remote node lost")
		startsRemote(c)
	}
	isNoticed := func(c *cluster) {
		c.pause(10 * time.Second)
		if out, err := c.try(4, "crm_mon -1"); err != nil && c.fencings() == 0 {
			c.t.Errorf("node4 is neither fenced nor connected: %s", out)
		}
	}
	unmanage, manage := runsTool("crm resource unmanage node4"), runsTool("crm resource manage node4")
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {monitored, unmanage, manage, secondOutage, isNoticed, recoversFromCrash},
		"fault":   {monitored, unmanage, firstOutage, manage, secondOutage, isNoticed, recoversFromCrash},
	})
}

// This test checks that a remote node loses its transient attributes if it reboots while its connection is moving
// to another cluster node.
func TestRemoteNodeLosesAttributesIfItRebootsWhileItsConnectionMoves(t *testing.T) {
	steps := func(options string) []remoteStep {
		return []remoteStep{
			configures(explicitConnection + options), runsTool("attrd_updater -N node4 -n position -U 7"),
			func(c *cluster) { c.dropPackets("ip daddr 127.0.0.14"); c.powerOff(4) },
			runsTool("crm node standby node2"), waits(2), startsRemote, (*cluster).heal, serviceReaches(4),
			func(c *cluster) {
				if out, _ := c.try(1, "attrd_updater -Q -N node4 -n position"); strings.Contains(out, `value="7"`) {
					c.t.Errorf("the attribute survived the reboot of its node: %s", out)
				}
			},
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{"control": steps("meta allow-migrate=false"), "migration": steps("")})
}
