// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

func (n *simNode) feed(e step.Feed) {
	if n.noWatchdog {
		n.deliverLater("feed", 0, step.Fed{Err: errors.New("no such device")})
		return
	}
	if e.IfQuorate && (n.noBus || !n.core.View().Quorate) {
		return
	}
	n.feeds++
	n.lease, n.leaseGen = e.Lease, n.gen
	gen, feeds := n.gen, n.feeds
	answer := step.Fed{Timeout: e.Timeout, Name: "/dev/watchdog"}
	if n.slowWatchdog && e.Timeout > 0 {
		answer = step.Fed{Timeout: e.Timeout, Err: errors.New("timed out"), Unanswered: true}
	}
	n.deliverLater("feed", 0, answer)
	n.c.after(e.Timeout, func() {
		if e.Timeout > 0 && n.gen == gen && n.feeds == feeds {
			n.c.resets++
			n.c.crash(n.i)
		}
	})
}

func (n *simNode) checkFence(e step.CheckFence) {
	var err error
	if e.Device.ID == n.c.deadDevice {
		err = errors.New("timed out")
	}
	n.deliverLater("check", 100*time.Millisecond, step.FenceChecked{Err: err})
}

func watchdogConfig() string {
	return withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "10s")
}

func (c *cluster) wantReadiness(text string) {
	c.t.Helper()
	now, err := status.Unpack(c.dc().root, status.Settings{Now: c.time().Wall})
	if err != nil {
		c.t.Fatal(err)
	}
	if got := fencing.Ready(now)[0].Text(now.Now); !strings.Contains(got, text) {
		c.fatalf("%q, want %q", got, text)
	}
}

func TestWatchdogFencingRequiresAnArmedWatchdog(t *testing.T) {
	parallel(t)
	for _, armed := range variants(t, []bool{true, false}) {
		c := newCluster(t, 11, 3, watchdogConfig())
		for i, n := range c.nodes {
			n.noWatchdog = !armed
			c.boot(i)
		}
		c.runFor(5 * time.Second)
		c.wantReadiness(map[bool]string{true: "by /dev/watchdog", false: "cannot be fenced: no such device"}[armed])
		on := c.runningOn("r0")
		c.hangs["r0 stop "+on] = true
		c.split(map[int]int{int(on[4] - '1'): 1})
		if c.runFor(13 * time.Second); (c.runningOn("r0") != on) != armed || c.runningOn("r0") == "" {
			c.fatalf("armed: %t; r0 ran on %s, and runs on %q", armed, on, c.runningOn("r0"))
		}
	}
}

func TestWatchdogDoesNotResetAHealthyNode(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 12, watchdogConfig())
	for _, event := range []func(){
		func() { c.killCRM(0, time.Second) }, func() { c.split(map[int]int{0: 1}) }, c.heal, func() { c.requestShutdown(1) },
	} {
		c.runFor(20 * time.Second)
		event()
	}
	if c.runFor(20 * time.Second); c.resets > 0 || !c.allRunning() {
		c.fatalf("%d resets", c.resets)
	}
}

func TestRandomFaultsAreSafeWithWatchdogs(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds/6, func(t *testing.T, seed uint64) {
		c := newCluster(t, seed, 3+int(seed%3), watchdogConfig())
		c.runRandomFaults(c.injectFault)
	})
}

func TestPeriodicCheckDetectsABrokenFenceDevice(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 13, fencedConfig())
	graphs := c.graphs
	c.wantReadiness("is not proven")
	c.runFor(2 * time.Minute)
	c.wantReadiness("last proven able to fence")
	c.deadDevice = "fence"
	c.runFor(12 * time.Minute)
	c.wantReadiness("cannot be fenced: timed out")
	if c.graphs != graphs || len(c.fenced) > 0 {
		c.fatalf("checks caused %d computations, and fenced %v", c.graphs-graphs, c.fenced)
	}
}

func TestCleanupOfAFenceDeviceChecksItAgain(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 13, fencedConfig())
	c.deadDevice = "fence"
	c.runFor(2 * time.Minute)
	c.deadDevice = ""
	for _, want := range [][2]string{{"r0", "cannot be fenced"}, {"fence", "last proven able to fence"}} {
		c.dc().handleEvent(step.Cleanup{Token: 1 << 41, Req: crmd.CleanupRequest{Resource: want[0], FailuresOnly: true}})
		c.runFor(10 * time.Second)
		c.wantReadiness(want[1])
	}
}

// setRingTimeouts tells all controllers the ring's token timeout.
func (c *cluster) setRingTimeouts(token time.Duration) {
	for _, n := range c.nodes {
		n.handleEvent(step.RingTimeouts{Token: token, Consensus: token * 6 / 5})
	}
}

// delayRingInput delays everything that a node receives from the ring.
func (n *simNode) delayRingInput(d time.Duration) {
	n.last["quorum"] = n.c.now + d
	n.last["group"] = n.c.now + d
}

func TestWatchdogResetsASilentlyPartitionedNode(t *testing.T) {
	parallel(t)
	for _, token := range variants(t, []time.Duration{500 * time.Millisecond, 3 * time.Second, 30 * time.Second}) {
		c := formedCluster(t, 14, watchdogConfig())
		c.setRingTimeouts(token)
		c.runFor(5 * time.Second)
		n := c.nodes[c.runningOn("r0")[4]-'1']
		n.delayRingInput(time.Hour)
		c.split(map[int]int{n.i: 1})
		c.waitFor("recovery", 4*token+15*time.Second, func() bool { return c.resets == 1 && c.allRunning() })
	}
}

func TestWatchdogIsFedDuringMembershipChange(t *testing.T) {
	parallel(t)
	const token = 10 * time.Second
	c := formedCluster(t, 15, watchdogConfig())
	c.setRingTimeouts(token)
	c.runFor(5 * time.Second)
	for _, n := range c.nodes {
		n.delayRingInput(3 * token)
	}
	if c.runFor(2 * time.Minute); c.resets > 0 {
		c.fatalf("%d resets", c.resets)
	}
}

func TestControllerCrashLoopCausesWatchdogReset(t *testing.T) {
	parallel(t)
	for _, lifetime := range variants(t, []time.Duration{time.Millisecond, time.Second, 4 * time.Second}) {
		c := formedCluster(t, 16, watchdogConfig())
		c.runFor(5 * time.Second)
		victim := c.nodes[(c.dc().i+1)%3]
		var kill func()
		kill = func() {
			c.killCRM(victim.i, 100*time.Millisecond)
			c.after(100*time.Millisecond+lifetime, kill)
		}
		kill()
		c.waitFor("reset", 30*time.Second, func() bool { return c.resets == 1 })
		c.waitFor("recovery", 30*time.Second, c.allRunning)
	}
}
