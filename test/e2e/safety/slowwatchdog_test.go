// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// slowDriverPrograms is like fakeDriverPrograms, but the driver can be slow, as ipmi_watchdog is while its management
// controller is busy. Each feed succeeds after the delay in the file "watchdog-delay" in the node's root.
var slowDriverPrograms = variantFromScript(strings.NewReplacer(
	"\t\"os\"\n", "\t\"os\"\n\t\"time\"\n",
	"\t\treturn timeout, nil\n", `		if text, err := os.ReadFile(root + "/watchdog-delay"); err == nil && request == unix.WDIOC_KEEPALIVE {
			delay, _ := time.ParseDuration(string(text))
			time.Sleep(delay)
		}
		return timeout, nil
`).Replace(buildFakeDriver)).programs

// checkResetPrecedesTakeover cuts node3 off, and fails if the service starts elsewhere before node3 is reset.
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

// Each feed of node3's watchdog takes 2 s, so the controller's health reports queue up in lrmd. Node3 is then cut off,
// but can still read its disk. The queued reports must neither feed the watchdog nor keep lrmd from reading the poison
// pill. In the control, a feed takes 0.3 s.
func TestSBDResetsANodeWithASlowWatchdogDriver(t *testing.T) {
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

// Each feed of node3's watchdog takes 4 s, so the controller's requests queue up in lrmd. Node3 is then cut off. The
// queued requests must not feed the watchdog after their deadlines. In the control, a feed takes 0.3 s.
func TestWatchdogFencesANodeWithASlowWatchdogDriver(t *testing.T) {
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
