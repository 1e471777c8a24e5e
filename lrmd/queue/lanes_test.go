// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that a notify action does not wait for a queued monitor of the same
// resource. Waiting would delay the stop or promotion that depends on the notification. The
// situation can arise because the controller does not cancel monitors before a notify action.
//
// The test allows only one monitor to run at a time. The monitor of resource nfs hangs, so the
// monitor of resource db stays queued. A notify action for db must start anyway.
func TestNotificationDoesNotWaitForQueuedMonitor(t *testing.T) {
	c := New(Config{MaxOnce: 1, MaxRecurring: 1, MaxOps: 10})
	agent := lrmd.Agent{Class: "ocf"}
	for _, resource := range []string{"db", "nfs"} {
		_, _, _ = c.Submit(0, lrmd.Op{Resource: resource, Agent: agent, Action: "monitor", Interval: time.Second})
	}
	c.Finished(0, 1, lrmd.Result{})
	c.Tick(time.Second)
	_, out, _ := c.Submit(time.Second, lrmd.Op{Resource: "db", Agent: agent, Action: "notify"})
	if !slices.ContainsFunc(out, func(o Output) bool { _, ok := o.(Start); return ok }) {
		t.Errorf("db waits for the monitor of nfs:\n%v", c)
	}
}
