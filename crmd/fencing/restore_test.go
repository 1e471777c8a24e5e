// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a reboot restores the power of node2 even if the same power strip has just timed out while
// switching the outlet of node3.
func TestRebootRestoresPowerDespiteSharedDeviceTimeout(t *testing.T) {
	runners := []Runner{{Name: "node1"}}
	c := NewLog().Coordinator(ids("run"))
	answer := func(r Run, cause Cause) []Run {
		return c.Answered(0, time.Time{}, Answer{ID: r.ID, OK: cause == "", Cause: cause}, runners).Runs
	}
	offA := c.Start(0, time.Time{}, Request{ID: "1", Target: "node2", Action: "reboot"}, parseLevels("a,b"), runners).Runs[0]
	offB := answer(offA, "")[0]
	other := c.Start(0, time.Time{}, Request{ID: "2", Target: "node3", Action: "reboot"}, parseLevels("a,b"), runners).Runs[0]
	answer(offB, "")
	if next := answer(other, TimedOut); len(next) != 1 || next[0].Device.ID != "a" || next[0].Action != "on" {
		t.Errorf("got %+v, want the power of node2 to be restored with device a", next)
	}
}

// This test checks that a client's request does not share a reboot that is already switching the power on again.
// The machine might boot as soon as its power returns, and the client's request then applies to the new boot.
func TestClientRequestDuringPowerOnStepIsNotMerged(t *testing.T) {
	runners := []Runner{{Name: "node1"}}
	c := NewLog().Coordinator(ids("run"))
	client := Request{ID: "2", Target: "node2", Action: "reboot", Client: "stonith_admin"}
	cluster := Request{ID: "1", Target: "node2", Action: "reboot", Client: Controller + ".1"}
	run := c.Start(0, time.Time{}, cluster, parseLevels("a,b"), runners).Runs[0]
	for range 2 {
		if !c.WouldShare(client) {
			t.Errorf("the client does not share the operation while %s switches the node off", run.Device.ID)
		}
		run = c.Answered(0, time.Time{}, Answer{ID: run.ID, OK: true}, runners).Runs[0]
	}
	if c.WouldShare(client) || !c.WouldShare(cluster) {
		t.Errorf("during the action %q, only the cluster's request should share the operation", run.Action)
	}
}
