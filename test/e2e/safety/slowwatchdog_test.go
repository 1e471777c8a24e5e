// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// slowDriverPrograms is like fakeDriverPrograms, but simulates a slow watchdog driver. The real ipmi_watchdog
// driver is slow while its management controller is busy. Each call that feeds the watchdog succeeds after a
// delay, which is read from the file "watchdog-delay" in the node's root directory.
var slowDriverPrograms = variantFromScript(strings.NewReplacer(
	"\t\"os\"\n", "\t\"os\"\n\t\"time\"\n",
	"\t\treturn timeout, nil\n", `		if text, err := os.ReadFile(root + "/watchdog-delay"); err == nil && request == unix.WDIOC_KEEPALIVE {
			delay, _ := time.ParseDuration(string(text))
			time.Sleep(delay)
		}
		return timeout, nil
`).Replace(buildFakeDriver)).programs

// checkResetPrecedesTakeover disconnects node3 from the other nodes, and fails the test if the service starts
// elsewhere before node3 is reset.
func (c *cluster) checkResetPrecedesTakeover() {
	if strings.Contains(c.read("node3.log"), resetMessage) {
		c.t.Fatal("node3 was reset before it was cut off")
	}
	c.cutOffFromPeers(3)
	began := time.Now()
	for time.Since(began) < 2*limit && !strings.Contains(c.read("node3.log"), resetMessage) {
		if active := c.activeNodes(); len(active) > 1 && !c.t.Failed() {
			c.t.Errorf("the service runs on %v after %v\n%s", active, time.Since(began).Round(time.Second),
				c.run(1, "stonith_admin --history *"))
		}
		c.pause(50 * time.Millisecond)
	}
	c.t.Logf("node3 kept running for %v", time.Since(began).Round(time.Second))
	c.powerOff(3)
	c.awaitService(1, 2)
}

// This test checks that SBD resets a node in time even if its watchdog driver is slow. Feeding the watchdog of
// node3 takes 2 s each time, so the controller's health reports accumulate in lrmd. Node3 is then disconnected
// from the network, but can still read its SBD disk. The backlog must not make lrmd go on feeding the watchdog,
// and must not keep lrmd from reading the poison pill. In the control case, feeding takes 0.3 s.
func TestSBDResetsNodeDespiteSlowWatchdogDriver(t *testing.T) {
	bin := slowDriverPrograms(t)
	for title, delay := range map[string]string{"control": "300ms", "slow": "2s"} {
		t.Run(title, func(t *testing.T) {
			c := newSBDCluster(t, bin, 3, []string{"a"})
			c.run(1, "crm_attribute -n no-quorum-policy -v freeze")
			c.checkNotReset(3, shortFencingTimeout+2*time.Second)
			c.write("node3/watchdog-delay", 0o644, delay)
			c.pause(40 * time.Second)
			c.checkResetPrecedesTakeover()
		})
	}
}

// This test checks that watchdog fencing resets a node in time even if its watchdog driver is slow. Feeding the
// watchdog of node3 takes 4 s each time, so the controller's requests to feed it accumulate in lrmd. Node3 is then
// disconnected from the network. The lrmd daemon must not feed the watchdog for a request whose deadline has
// passed. In the control case, feeding takes 0.3 s.
func TestWatchdogFencesNodeDespiteSlowDriver(t *testing.T) {
	bin := slowDriverPrograms(t)
	for title, delay := range map[string]string{"control": "300ms", "slow": "4s"} {
		t.Run(title, func(t *testing.T) {
			c := watchdogClusterOnLastNode(t, bin, 3, "no-quorum-policy=freeze")
			c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 30s")
			c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N node3", "30s")
			c.pause(2 * time.Second)
			c.write("node3/watchdog-delay", 0o644, delay)
			c.pause(13 * time.Second)
			c.checkResetPrecedesTakeover()
		})
	}
}
