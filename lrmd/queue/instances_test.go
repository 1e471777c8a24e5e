// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

func operation(action, device string) lrmd.Op {
	return lrmd.Op{
		Resource: "fs", Agent: lrmd.Agent{Class: "ocf", Type: "Filesystem"}, Action: action,
		Params: map[string]string{"device": device},
	}
}

func submit(t *testing.T, c *Core, op lrmd.Op) {
	t.Helper()
	if _, _, err := c.Submit(0, op); err != nil {
		t.Fatal(err)
	}
}

// runToEnd runs an operation whose agent returns the given exit code, and returns the reported exit code.
func runToEnd(t *testing.T, c *Core, op lrmd.Op, exit lrmd.ExitCode) lrmd.ExitCode {
	t.Helper()
	submit(t, c, op)
	out := c.Finished(0, c.lastRun, lrmd.Result{ExitCode: exit})
	return out[len(out)-1].(Report).Result.ExitCode
}

func restarted(s Saved) *Core {
	c := New(DefaultConfig(1))
	c.Restore(0, time.Time{}, s)
	return c
}

func TestActiveResourceStaysOnRecordUntilItIsStopped(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	c.Forget(0, "")
	for name, c := range map[string]*Core{"refresh": c, "crash": restarted(c.Saved()), "restart": restarted(c.Left())} {
		runToEnd(t, c, operation("notify", "new"), 0)
		if s := c.Snapshot(); !slices.Equal(s.Strays, []string{"fs"}) {
			t.Errorf("%s: the strays are %q", name, s.Strays)
		}
		runToEnd(t, c, operation("promote", "new"), 0)
		if s := c.Snapshot(); len(s.Instances) != 1 || s.Instances[0].Params["device"] != "old" {
			t.Errorf("%s: the instances are %+v", name, s.Instances)
		}
		runToEnd(t, c, operation("stop", "old"), 0)
		if s := c.Left(); len(s.Instances)+len(s.Strays) > 0 {
			t.Errorf("%s: a stopped resource is on record: %+v", name, s)
		}
	}
}

func TestProbeThatCannotCheckAnActiveResourceFails(t *testing.T) {
	for _, exit := range []lrmd.ExitCode{2, 5} {
		c := New(DefaultConfig(1))
		probe := func(when string, want lrmd.ExitCode) {
			c.Forget(0, "fs")
			if got := runToEnd(t, c, operation("monitor", ""), exit); got != want {
				t.Errorf("%s: exit code %d is reported as %d, want %d", when, exit, got, want)
			}
		}
		probe("before the start", exit)
		runToEnd(t, c, operation("start", ""), 0)
		probe("after the start", 1)
		probe("after a cleanup of that failure", exit)
	}
}
