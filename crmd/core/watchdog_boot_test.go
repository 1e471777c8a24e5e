// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that the watchdog does not reset a node before the node first has quorum. A probe finds an
// active resource, which the node cannot stop in time. If the node were reset, it would find the same resource
// after each boot, and might never stay up long enough to form a quorum.
func TestWatchdogDoesNotResetNodeThatNeverHadQuorum(t *testing.T) {
	parallel(t)
	const meta = `<meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes>`
	unmanaged := strings.Replace(watchdogConfig(), `<operations><op id="r0m"`, meta+`<operations><op id="r0m"`, 1)
	for name, tt := range namedVariants(t, map[string]struct {
		config    string
		active    bool
		stopTakes time.Duration
	}{
		"nothing is found":   {config: unmanaged},
		"quick stop":         {config: watchdogConfig(), active: true},
		"slow stop":          {config: watchdogConfig(), active: true, stopTakes: 8 * time.Second},
		"unmanaged resource": {config: unmanaged, active: true},
		"maintenance mode":   {config: withOption(watchdogConfig(), "maintenance-mode", "true"), active: true},
	}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 53, 3, tt.config)
			if tt.stopTakes > 0 {
				c.slow["r0 stop"] = tt.stopTakes
			}
			c.boot(0)
			if tt.active {
				c.nodes[0].lrm.active["r0"] = true
				c.check.start("r0", "node1")
			}
			if c.runFor(3 * time.Minute); c.resets > 0 {
				c.fatalf("%d resets", c.resets)
			}
		})
	}
}

// This test checks that watchdog fencing succeeds against a node that fails early in a cold start. A CIB record from an
// earlier boot says that node2 has a watchdog. Node2 crashes before it has had quorum or armed its watchdog. The other
// nodes may still rely on the old record, because node2 has started no resources.
func TestWatchdogFencingOfNodeThatCrashedDuringStartup(t *testing.T) {
	parallel(t)
	const record = `<nodes><node id="2" uname="node2"><instance_attributes id="a">
<nvpair id="a1" name="self-fence-watchdog" value="10s"/></instance_attributes></node></nodes>`
	c := newCluster(t, 54, 5, strings.Replace(watchdogConfig(), "<nodes/>", record, 1))
	c.boot(0)
	c.boot(1)
	c.runFor(time.Minute)
	c.crash(1)
	c.runFor(5 * time.Second)
	for i := 2; i < len(c.nodes); i++ {
		c.boot(i)
	}
	c.waitFor("start", time.Minute, c.allRunning)
}
