// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

func TestStopWaitsForUnkillableAgent(t *testing.T) {
	for _, ends := range []bool{false, true} {
		c := New(DefaultConfig(1))
		for _, action := range []string{"start", "stop"} {
			if _, _, err := c.Submit(0, lrmd.Op{Resource: "disk", Action: action, Agent: lrmd.Agent{Class: "ocf"}}); err != nil {
				t.Fatal(err)
			}
		}
		c.Abandon(time.Second, 1, lrmd.Result{Status: lrmd.StatusTimeout})
		if running, _ := c.Counts(); running != 0 {
			t.Fatal("the stop action ran while the start action was still running")
		}
		if ends {
			c.Unblock(2*time.Second, "disk")
		}
		c.Tick(time.Minute)
		running, _ := c.Counts()
		results := c.Snapshot().Results
		failed := results[len(results)-1].ExitReason == BlockedReason
		if (running == 1) != ends || failed == ends {
			t.Errorf("the start has ended: %t; %d operations run; the stop failed: %t", ends, running, failed)
		}
	}
}

// This test checks that a cleanup does not remove a blocked resource from the result of [Saved.Unsettled]. The next
// executor might find an unkillable agent without knowing which operation started the agent. That executor then blocks
// all resources that Unsettled returns.
func TestCleanupDoesNotUnblockResource(t *testing.T) {
	c := New(DefaultConfig(2))
	submit(t, c, operation("start", ""))
	if blocked, _ := c.Abandon(0, 1, lrmd.Result{ExitCode: 1, Status: lrmd.StatusTimeout}); !blocked {
		t.Fatal("the unkillable start does not block the resource")
	}
	check := func(after string) {
		for _, s := range []Saved{c.Saved(), c.Left()} {
			if got := s.Unsettled(); !slices.Contains(got, "fs") {
				t.Errorf("after %s, the next executor blocks %q, although the start of fs can still complete", after, got)
			}
		}
	}
	check("the start")
	c.Forget(0, "fs")
	check("a cleanup")
	submit(t, c, operation("monitor", ""))
	c.Tick(time.Minute)
	check("a blocked probe")
}
