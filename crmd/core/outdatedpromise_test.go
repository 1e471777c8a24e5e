// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that a returning node adopts watchdog settings that changed during its absence. A node attribute,
// called the promise, tells the other nodes which watchdog timeout they may rely on. When node3 returns, its promise
// still has the old value. Node3 must apply the new settings without being reset, and must run resources. It must not
// keep rewriting its self-fencing attributes in the CIB.
func TestReturningNodeAdoptsNewWatchdogSettings(t *testing.T) {
	parallel(t)
	for _, absence := range variants(t, []string{"stopped", "crashed", "controller", "stack"}) {
		for title, tc := range namedVariants(t, map[string]struct {
			value      string
			noWatchdog bool
			want       time.Duration
		}{
			"longer":    {"60s", false, 30 * time.Second},
			"shorter":   {"8s", false, 4 * time.Second},
			"disabled":  {"0", false, 0},
			"no device": {"0", true, 0},
		}) {
			isAway := absence == "stopped" || absence == "crashed"
			if tc.noWatchdog && !isAway {
				continue
			}
			t.Run(absence+" "+title, func(t *testing.T) {
				c := formedCluster(t, 1, withOption(fencedConfig(), "stonith-watchdog-timeout", "10s"))
				c.runFor(10 * time.Second)
				switch absence {
				case "stopped":
					c.stopAndPowerOff(2)
				case "crashed":
					c.crash(2)
				}
				c.runFor(time.Minute)
				resets := c.resets
				c.nodes[0].changeOption("stonith-watchdog-timeout", tc.value)
				if isAway {
					c.runFor(time.Minute)
					c.nodes[2].noWatchdog = tc.noWatchdog
					c.boot(2)
				} else {
					c.restartBy(absence, 2)
				}
				c.runFor(time.Minute)
				c.wantWatchdog("3", tc.want, "")
				writes := 0
				c.dropWrite = func(_ *simNode, req cib.Request) bool {
					if strings.Contains(string(req.Data), "self-fence") {
						writes++
					}
					return false
				}
				c.modify("constraints", `<rsc_location id="home" rsc="r0" node="node3" score="INFINITY"/>`)
				c.runFor(time.Minute)
				if node := c.runningOn("r0"); node != "node3" || writes > 0 || c.resets != resets {
					c.fatalf("r0 runs on %q, with %d writes of records and %d resets", node, writes, c.resets-resets)
				}
			})
		}
	}
}
