// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestHostIsNotBannedIfGuestCrashesWhileConnecting(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(5)) {
		c, _ := formedWithRemotes(t, seed, "")
		inner := c.remote("inner")
		host := inner.far.host
		// Make the start of the guest's connection resource fail with "not running". Also make this start slow, so
		// that the guest's container is monitored again before the start fails.
		c.failures["inner start "+host.name], c.slow["inner start"] = 7, 11*time.Second
		c.crashRemote(inner)
		c.waitFor("it boots", time.Minute, func() bool { return inner.up })
		c.runFor(time.Second)
		clear(c.failures)
		clear(c.slow)
		delete(host.lrm.active, "vm")
		c.waitFor("one monitor and a start", 15*time.Second, func() bool { return inner.gen == 2 && c.isPlacedOnRemotes() })
		if n := c.dc().core.view.Seen.Attr(host.name, "fail-count-inner#start_0"); n != "" || inner.far.host != host {
			c.fatalf("the guest went from %s to %s, and its connection has the fail count %q", host.name, inner.far.host.name, n)
		}
		c.checkCIBMatchesReality()
	}
}

func TestManuallyStoppedReplicaRestartsImmediately(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, strings.Replace(fencedConfig(), "</resources>", `<bundle id="box"><podman image="i"/><network control-port="3122"/>
<primitive id="served" class="ocf" provider="pacemaker" type="Dummy"/></bundle></resources>`, 1))
	c.addRemote("box-0", "box-podman-0")
	for i := range c.nodes {
		c.boot(i)
	}
	replica := c.remote("box-0")
	serves := func() bool { return c.isIdle() && c.runningOn("served") == replica.name }
	c.waitFor("start", 5*time.Second, serves)
	replica.far.leaves = true
	c.waitFor("restart", 3*time.Second, func() bool { return replica.gen == 1 && serves() })
	if !strings.Contains(strings.Join(c.log, ""), "stopped served") {
		c.fatalf("the container ended before its service was stopped")
	}
}
