// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a reboot restores the power of its target even after the fence device has timed out in
// another operation. Node2 and node3 share a power strip. The power strip switches node2 off, and then times out
// while switching node3 off. The reboot must still use the power strip to switch node2 on again.
func TestRebootRestoresPowerEvenIfTheDeviceTimedOutForAnotherNode(t *testing.T) {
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

// This test checks that a client's fencing request is not merged into a reboot that has reached its "on" step. The
// machine might boot as soon as its power returns. The client's request would then apply to the new boot, which
// the reboot in progress does not fence.
func TestNewRequestIsNotMergedIntoAlmostFinishedReboot(t *testing.T) {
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
