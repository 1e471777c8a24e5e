// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that a demotion runs a second time with the parameters of a failed reload. It also checks which
// exit code is reported for each combination of the two results. The second run is needed because the reload might
// have applied its new parameters before it failed. A demotion with only the old parameters could then leave the
// instance promoted.
func TestDemotionIsRepeatedWithParametersOfFailedReload(t *testing.T) {
	for name, tt := range map[string]struct{ first, second, want lrmd.ExitCode }{
		"the old parameters find the instance": {0, 7, 0},
		"the new parameters find the instance": {7, 0, 7},
		"the new parameters are wrong":         {0, 6, 0},
		"no run demotes the instance":          {7, 6, 1},
	} {
		c := New(DefaultConfig(1))
		runToEnd(t, c, operation("start", "old"), 0)
		runToEnd(t, c, operation("reload-agent", "new"), 1)
		submit(t, c, operation("demote", "old"))
		second, ok := c.Finished(0, c.lastRun, lrmd.Result{ExitCode: tt.first})[0].(Start)
		if !ok || second.Op.Params["device"] != "new" {
			t.Fatalf("%s: the demotion is not repeated with the new parameters", name)
		}
		out := c.Finished(0, second.Run, lrmd.Result{ExitCode: tt.second})
		if got := out[len(out)-1].(Report).Result.ExitCode; got != tt.want {
			t.Errorf("%s: the exit code is %d, want %d", name, got, tt.want)
		}
	}
}

func TestDemotionRunsOnceAfterSuccessfulReload(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	runToEnd(t, c, operation("reload-agent", "new"), 0)
	submit(t, c, operation("demote", "new"))
	if _, isRepeated := c.Finished(0, c.lastRun, lrmd.Result{})[0].(Start); isRepeated {
		t.Error("the demotion is repeated")
	}
}

// This test checks that a probe is repeated with the parameters of a failed reload if it finds
// the instance unpromoted. The failed reload might have applied its parameters, and the agent
// might be able to detect the promoted role only with those parameters.
//
// In the test, a reload with new parameters fails. An administrator then restores the old
// parameters and runs a cleanup, so the first run of the next probe uses the old parameters.
func TestProbeIsRepeatedWithTheParametersOfAFailedReload(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	runToEnd(t, c, operation("reload-agent", "new"), 1)
	c.Forget(0, "fs")
	probe := operation("monitor", "old")
	probe.Params["CRM_meta_promoted_max"] = "1"
	submit(t, c, probe)
	second, ok := c.Finished(0, c.lastRun, lrmd.Result{})[0].(Start)
	if !ok || second.Op.Params["device"] != "new" {
		t.Fatal("the probe is not repeated with the new parameters")
	}
	out := c.Finished(0, second.Run, lrmd.Result{ExitCode: 8})
	if got := out[len(out)-1].(Report).Result.ExitCode; got != 8 {
		t.Errorf("the exit code is %d, want 8", got)
	}
	if i := c.instances["fs"]; i.Params["device"] != "old" || i.Reloaded["device"] != "new" {
		t.Errorf("the record has lost a set of parameters that a stop needs: %+v", i)
	}
}
