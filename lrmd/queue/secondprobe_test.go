// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"maps"
	"testing"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that a mistyped parameter never causes a running resource to be reported as stopped. The agent
// rejects each probe that has the mistyped parameter. The test repeats a cleanup and a probe several times, with no
// stop in between. That sequence is possible in maintenance mode, where the cluster does not stop a resource after a
// failed probe.
func TestRejectedProbeIsRetriedWithOldParameters(t *testing.T) {
	for _, rejected := range []lrmd.ExitCode{2, 5} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, operation("start", "old"), 0)
		for cleanups := range 3 {
			c.Forget(0, "fs")
			submit(t, c, operation("monitor", "mistyped"))
			out := c.Finished(0, c.lastRun, lrmd.Result{ExitCode: rejected})
			if second, ok := out[0].(Start); ok {
				out = c.Finished(0, second.Run, lrmd.Result{})
			}
			if got := out[len(out)-1].(Report).Result.ExitCode; got == rejected {
				t.Errorf("after %d cleanups, the running resource is reported as stopped (%d)", cleanups, got)
			}
		}
	}
}

// This test checks which parameters are reported for a probe that is marked by KeepingParams. The first
// run uses the new parameters and finds the service running. The second run uses the old parameters. The old
// parameters must be reported only if both runs return the same exit code.
func TestProbeCanReportOldParametersIfTheyGiveTheSameResult(t *testing.T) {
	for name, tt := range map[string]struct {
		first, second lrmd.ExitCode
		want          string
	}{
		"both find the service":           {0, 0, "old"},
		"both find it promoted":           {8, 8, "old"},
		"the old ones find nothing":       {0, 7, "new"},
		"the old ones do not work":        {0, 1, "new"},
		"the old ones miss the promotion": {8, 0, "new"},
	} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, operation("start", "old"), 0)
		c.Forget(0, "fs")
		submit(t, c, operation("monitor", "new").KeepingParams())
		out := c.Finished(0, c.lastRun, lrmd.Result{ExitCode: tt.first})
		second, ok := out[len(out)-1].(Start)
		if !ok {
			t.Fatalf("%s: the probe is not repeated", name)
		}
		out = c.Finished(0, second.Run, lrmd.Result{ExitCode: tt.second})
		got, want := out[len(out)-1].(Report).Result, lrmd.InstanceParams(operation("monitor", tt.want).Params)
		if got.ExitCode != tt.first || !maps.Equal(lrmd.InstanceParams(got.Op.Params), want) || !maps.Equal(c.instances["fs"].Params, want) {
			t.Errorf("%s: the result is %+v, and the record is %+v", name, got, c.instances["fs"])
		}
	}
}
