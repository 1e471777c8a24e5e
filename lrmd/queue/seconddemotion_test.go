// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/lrmd"
)

// A failed reload may have applied its parameters, so a demotion with the old ones can miss the promoted instance.
func TestDemotionUndoesFailedReload(t *testing.T) {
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
	demote := operation("demote", "new")
	demote.Params["grace"] = "configured on the operation"
	submit(t, c, demote)
	if _, isRepeated := c.Finished(0, c.lastRun, lrmd.Result{})[0].(Start); isRepeated {
		t.Error("the demotion is repeated")
	}
}
