// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

type simMailbox struct {
	watcher  string
	slot     string        // the SBD slot that the watcher reads; "" means the slot that gets the pills
	released bool          // the controller has left and allowed the watcher to stop
	vacated  bool          // the node left with active resources, so the watcher frees its slot on exit
	sound    time.Duration // when the controller last told the executor that this node is not being fenced
}

func (n *simNode) vouch(e step.Vouch) {
	if e.Sound {
		n.sbd.sound = n.c.now
	}
	watcher := n.sbd.watcher
	if n.sbd.slot != "" && !strings.EqualFold(n.sbd.slot, e.Slot) {
		watcher = lrmd.WrongSlot
	}
	n.deliverLater("vouch", 0, step.Vouched{Watcher: watcher})
}

func withSBD(t *testing.T, config, watcher string) *cluster {
	t.Helper()
	c := newCluster(t, 21, 3, strings.Replace(config, "fence_sim", "fence_sbd", 1))
	for i, n := range c.nodes {
		n.sbd.watcher = watcher
		c.boot(i)
	}
	c.runFor(2 * time.Minute)
	return c
}

func (c *cluster) wantSafeFromFencing(want ...bool) {
	c.t.Helper()
	for i, n := range c.nodes {
		if got := c.now-n.sbd.sound < time.Second; got != want[i] {
			c.fatalf("%s is vouched for: %t", n.name, got)
		}
	}
}

func TestPoisonPillRequiresSBDWatcherOnTarget(t *testing.T) {
	parallel(t)
	for watcher, readiness := range namedVariants(t, map[string]string{"sbd": "last proven", "": "does not watch the SBD disks"}) {
		c := withSBD(t, fencedConfig(), watcher)
		c.wantReadiness(readiness)
		have := options.Read(c.dc().root, c.time().Wall).Bool("have-watchdog")
		c.split(map[int]int{2: 1})
		if c.runFor(time.Minute); have != (watcher != "") || have != (c.fenced["node3"] > 0) {
			c.fatalf("watcher %q: have-watchdog=%t, fenced %v", watcher, have, c.fenced)
		}
	}
}

func TestSBDDisksAreRequiredDuringPartition(t *testing.T) {
	parallel(t)
	for policy, majority := range namedVariants(t, map[string]bool{"freeze": true, "ignore": false}) {
		c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", policy), "lrmd")
		c.wantSafeFromFencing(true, true, true)
		c.deadDevice = "fence"
		c.split(map[int]int{2: 1})
		c.runFor(3 * time.Second)
		c.wantSafeFromFencing(majority, majority, false)
	}
}

func TestSBDDisksAreRequiredAfterPartitionHeals(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.deadDevice = "fence"
	c.split(map[int]int{2: 1})
	c.runFor(3 * time.Second)
	c.heal()
	c.runFor(3 * time.Second)
	c.wantSafeFromFencing(true, true, false)
	c.runFor(5 * time.Minute)
	c.wantSafeFromFencing(true, true, true)
}

func TestWatchdogFencingRespectsHostList(t *testing.T) {
	parallel(t)
	config := withOption(fmt.Sprintf(head, "true", `<primitive id="watchdog" class="stonith" type="fence_watchdog"><instance_attributes id="w">
<nvpair id="w1" name="pcmk_host_list" value="node1 node2"/></instance_attributes></primitive>`), "stonith-watchdog-timeout", "10s")
	for lost, listed := range variants(t, []bool{true, true, false}) {
		c := formedCluster(t, 22, config)
		c.runFor(5 * time.Second)
		c.crash(lost)
		if c.runFor(time.Minute); c.allRunning() != listed || listed != (c.nodes[lost].feeds > 0) {
			c.fatalf("%s fed its watchdog %d times; recovered: %t", c.nodes[lost].name, c.nodes[lost].feeds, c.allRunning())
		}
	}
}
