// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/messaging"
)

// changeTimeoutWithoutNode3 returns a three-node cluster whose quorum device lets a single node have quorum. The
// function crashes node3, and then raises the watchdog timeout from 5 s to 10 s.
func changeTimeoutWithoutNode3(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 5, 3, watchdogConfig())
	c.editView = func(v *messaging.QuorumView) {
		v.ExpectedVotes, v.Quorum, v.Flags = 5, 3, []string{"Qdevice"}
		v.TotalVotes, v.Quorate = v.TotalVotes+2, true
	}
	c.bootAndSettle()
	c.runFor(10 * time.Second)
	c.crash(2)
	c.runFor(time.Minute)
	c.nodes[0].changeOption("stonith-watchdog-timeout", "20s")
	c.runFor(time.Minute)
	return c
}

// This test checks that watchdog fencing keeps working while a change of the watchdog timeout is pending. The change
// cannot take effect until an absent node returns.
func TestWatchdogFencingWorksWhileATimeoutChangeIsPending(t *testing.T) {
	parallel(t)
	c := changeTimeoutWithoutNode3(t)
	c.prefer(c.nodes[1])
	c.crash(1)
	c.waitFor("recovery", time.Minute, c.allRunning)
}

func TestWatchdogTimeoutChangeWaitsForAbsentNode(t *testing.T) {
	parallel(t)
	c := changeTimeoutWithoutNode3(t)
	wantTimeout := func(want time.Duration) {
		if got := fencing.Armed(c.dc().core.view.NodeState("1")); got != want || c.resets > 0 {
			c.fatalf("the timeout is %v, want %v; %d resets", got, want, c.resets)
		}
	}
	wantTimeout(5 * time.Second)
	c.boot(2)
	c.runFor(time.Minute)
	wantTimeout(10 * time.Second)
}

// This test checks that the watchdog fencing of node3 completes even if stonith-watchdog-timeout changes during
// the fencing. Node3 has stopped feeding its watchdog, so node3 never applies the new timeout. The CIB must
// nevertheless continue to show that node3 has an armed watchdog. Otherwise the other nodes could not complete the
// fencing.
func TestWatchdogFencingCompletesDespiteTimeoutChange(t *testing.T) {
	parallel(t)
	for _, timeout := range variants(t, []string{"10s", "4s", "30s"}) {
		t.Run(timeout, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.pinToNode3()
			c.failures["r0 stop node3"] = 1
			c.setAttr("node3", "standby", "on")
			c.runFor(2 * time.Second)
			c.setClusterOption("stonith-watchdog-timeout", timeout)
			c.waitFor("reset", 5*time.Second, func() bool { return c.resets == 1 })
			c.waitFor("recovery", 2*time.Minute, c.allRunning)
		})
	}
}
