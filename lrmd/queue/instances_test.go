// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"fmt"
	"slices"
	"strings"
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

// orderedStop returns a stop operation in the form in which a controller sends it.
func orderedStop(device string) lrmd.Op {
	op := operation("stop", device)
	op.Params["CRM_meta_on_node"] = "node1"
	return op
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

// restarted returns the successor of a queue, with the same holds and the given state.
func restarted(old *Core, s Saved) *Core {
	c := New(DefaultConfig(1))
	c.RestoreHolds(old.holds.All())
	c.Restore(0, time.Time{}, s)
	return c
}

func TestActiveResourceIsTrackedUntilStopped(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	c.Forget(0, "")
	for name, c := range map[string]*Core{"refresh": c, "crash": restarted(c, c.Saved()), "restart": restarted(c, c.Left())} {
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

func TestProbeFailsIfAgentCannotCheckActiveResource(t *testing.T) {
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
		if got := runToEnd(t, c, operation("monitor", ""), exit); got != 1 {
			t.Errorf("without a cleanup: exit code %d is reported as %d, want 1", exit, got)
		}
		probe("after a cleanup of that failure", exit)
		if got := runToEnd(t, c, operation("monitor", ""), exit); got != exit {
			t.Errorf("when the believed probe is repeated: exit code %d is reported as %d", exit, got)
		}
	}
}

func TestProbeRetriesWithOldParametersIfResourceSeemsStopped(t *testing.T) {
	for name, tc := range map[string]struct {
		stopFailed   bool
		second, want lrmd.ExitCode
		device       string
	}{
		"it runs":                             {second: 0, want: 0, device: "old"},
		"it is promoted":                      {second: 8, want: 8, device: "old"},
		"it is gone":                          {second: 7, want: 7, device: "new"},
		"it has failed":                       {second: 1, want: 1, device: "old"},
		"it cannot be checked":                {second: 5, want: 1, device: "old"},
		"it runs after a failed stop":         {stopFailed: true, second: 0, want: 0, device: "old"},
		"its parameters also failed its stop": {stopFailed: true, second: 1, want: 7, device: "new"},
	} {
		t.Run(name, func(t *testing.T) {
			c := New(DefaultConfig(1))
			runToEnd(t, c, operation("start", "old"), 0)
			if tc.stopFailed {
				runToEnd(t, c, operation("stop", "old"), 1)
			}
			c = restarted(c, c.Left())
			c.Forget(0, "fs")
			probe := operation("monitor", "new")
			probe.Timeout, probe.Params["CRM_meta_op_target_rc"] = time.Minute, "7"
			submit(t, c, probe)
			submit(t, c, operation("stop", "new"))
			out := c.Finished(0, c.lastRun, lrmd.Result{ExitCode: 7, Ran: 10 * time.Second})
			second, ok := out[0].(Start)
			if op := second.Op; !ok || len(out) != 1 || op.Action != "monitor" || op.Timeout != 50*time.Second ||
				op.Params["device"] != "old" || op.Params["CRM_meta_op_target_rc"] != "7" {
				t.Fatalf("the first probe was followed by %+v", out)
			}
			out = c.Finished(0, second.Run, lrmd.Result{ExitCode: tc.second})
			res := out[len(out)-2].(Report).Result // The stop starts next.
			if res.ExitCode != tc.want || res.Op.Params["device"] != tc.device || res.Op.Timeout != time.Minute {
				t.Errorf("got %+v, want exit code %d for the device %s", res, tc.want, tc.device)
			}
			if list := c.Snapshot().Instances; (len(list) == 0) != (tc.want == 7) {
				t.Errorf("the instances are %+v", list)
			}
		})
	}
}

// This test checks two cases in which a probe must run only once. In one case, the parameters have changed, but
// the probe finds the resource running. In the other case, the probe finds the resource stopped, but the
// parameters have not changed.
func TestProbeIsNotRepeatedNeedlessly(t *testing.T) {
	for device, exit := range map[string]lrmd.ExitCode{"old": 7, "new": 0} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, operation("start", "old"), 0)
		probe := operation("monitor", device)
		probe.Params["CRM_meta_op_target_rc"] = "7"
		if got := runToEnd(t, c, probe, exit); got != exit {
			t.Errorf("device %s: exit code %d is reported as %d", device, exit, got)
		}
	}
}

func TestProbeIsRepeatedWithOldParametersToConfirmTheRole(t *testing.T) {
	for second, device := range map[lrmd.ExitCode]string{8: "old", 1: "old", 0: "new"} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, operation("start", "old"), 0)
		probe := operation("monitor", "new")
		probe.Params["CRM_meta_promoted_max"] = "1"
		submit(t, c, probe)
		again, ok := c.Finished(0, c.lastRun, lrmd.Result{})[0].(Start)
		if !ok {
			t.Fatal("the probe was not repeated")
		}
		out := c.Finished(0, again.Run, lrmd.Result{ExitCode: second})
		if res := out[len(out)-1].(Report).Result; res.ExitCode != second || res.Op.Params["device"] != device {
			t.Errorf("got %+v, want exit code %d for the device %s", res, second, device)
		}
	}
}

// This test checks which result is reported when the second run of a probe fails. The first run uses the new
// parameters and finds the instance unpromoted. The second run uses the old parameters to confirm the role, and
// fails. If earlier operations show that the instance is unpromoted, the failure must be ignored. If the instance
// might be in the promoted role, the probe must report a generic error.
func TestFailureOfARepeatedProbeCountsOnlyIfInstanceMightBePromoted(t *testing.T) {
	promotable := func(action, device string) lrmd.Op {
		op := operation(action, device)
		op.Params["CRM_meta_promoted_max"] = "1"
		return op
	}
	failures := []lrmd.Result{{ExitCode: 1}, {ExitCode: 5}, {ExitCode: 6}, {ExitCode: 1, Status: lrmd.StatusTimeout}}
	for actions, want := range map[string]lrmd.ExitCode{"start": 0, "start promote": 1, "start promote demote": 0} {
		c := New(DefaultConfig(1))
		for action := range strings.FieldsSeq(actions) {
			runToEnd(t, c, promotable(action, "old"), 0)
		}
		for i, failure := range failures {
			submit(t, c, promotable("monitor", fmt.Sprint("new", i)))
			c.Finished(0, c.lastRun, lrmd.Result{})
			out := c.Finished(0, c.lastRun, failure)
			if res := out[len(out)-1].(Report).Result; res.ExitCode != want || res.Status != lrmd.StatusDone {
				t.Errorf("%s, failure %d: got %+v, want exit code %d", actions, i, res, want)
			}
		}
	}
}

func TestProbeCanLeaveTheSavedParametersUnchanged(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	c.Forget(0, "")
	submit(t, c, operation("monitor", "new").KeepingParams())
	c.Finished(0, c.lastRun, lrmd.Result{})
	c.Finished(0, c.lastRun, lrmd.Result{})
	for name, c := range map[string]*Core{"running": c, "crash": restarted(c, c.Saved()), "restart": restarted(c, c.Left())} {
		if s := c.Snapshot(); len(s.Instances) != 1 || s.Instances[0].Params["device"] != "old" {
			t.Errorf("%s: the instances are %+v", name, s.Instances)
		}
	}
	// The probe's result must carry the old parameters too, because a restarted controller can learn them only from
	// that result.
	if results := c.Snapshot().Results; len(results) != 1 || results[0].Op.Params["device"] != "old" {
		t.Errorf("the results are %+v", results)
	}
}

// A controller that has lost the start from its history, or has ordered the stop during a reload, sends other parameters
// than those that the service is using.
func TestStopUsesTheRecordedParameters(t *testing.T) {
	for name, tc := range map[string]struct {
		reloads []lrmd.ExitCode
		stop    lrmd.Op
		want    string
	}{
		"changed configuration": {stop: orderedStop("new"), want: "old"},
		"successful reload":     {reloads: []lrmd.ExitCode{0}, stop: orderedStop("old"), want: "reloaded"},
		"failed reload":         {reloads: []lrmd.ExitCode{1}, stop: orderedStop("reloaded"), want: "old"},
		"not from a controller": {stop: operation("stop", "new"), want: "new"},
	} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, operation("start", "old"), 0)
		for _, exit := range tc.reloads {
			runToEnd(t, c, operation("reload-agent", "reloaded"), exit)
		}
		_, out, _ := c.Submit(0, tc.stop)
		run := out[len(out)-1].(Start)
		if got := run.Op.Params["device"]; got != tc.want {
			t.Errorf("%s: the stop ran with %q, want %q", name, got, tc.want)
		}
		out = c.Finished(0, run.Run, lrmd.Result{ExitCode: 1})
		if res := out[len(out)-1].(Report).Result; res.ExitCode != 1 || res.Op.Params["device"] != tc.stop.Params["device"] {
			t.Errorf("%s: got the result %+v, want a failure of the requested operation", name, res)
		}
	}
}
