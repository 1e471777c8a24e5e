// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/conformance"
	"github.com/quorate/quorate/lrmd/queue"
)

// Unlike the tests with real unkillable processes, this test needs neither root nor FUSE.
func TestStopFailsWhileTimedOutStartIsStillRunning(t *testing.T) {
	for _, stuck := range []bool{false, true} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			d := conformance.NewDouble()
			d.Answer("start", agents.Result{Exit: agents.GenericError, Status: agents.StatusTimeout, Stuck: stuck})
			d.Answer("stop", agents.Result{})
			cfg := config(t, d)
			cfg.Dir = dir
			e := open(t, cfg)
			runOp(t, e, conformance.Op("disk", "start", 0))
			res := runOp(t, e, conformance.Op("disk", "stop", 0))
			stopped := res.Status == lrmd.StatusDone && res.ExitCode == 0
			if blocked := res.ExitReason == queue.BlockedReason; stopped == stuck || blocked != stuck {
				t.Errorf("the start still runs: %t; the stop ended with %v: %q", stuck, res.Status, res.ExitReason)
			}
		})
	}
}
