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

// This test checks that a stop fails if an earlier start has timed out and its agent cannot be killed. The test
// fakes the unkillable agent, so it needs neither root privileges nor FUSE.
func TestStopFailsWhileStartActionCannotBeKilled(t *testing.T) {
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

func TestCleanupIsRefusedDuringUnkillableMigration(t *testing.T) {
	for _, c := range []struct {
		action      string
		stuck, kept bool
	}{{"migrate_to", true, true}, {"migrate_to", false, false}, {"start", true, false}} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			d := conformance.NewDouble()
			d.Answer(c.action, agents.Result{Exit: agents.GenericError, Status: agents.StatusTimeout, Stuck: c.stuck})
			cfg := config(t, d)
			cfg.Dir = dir
			e := open(t, cfg)
			runOp(t, e, conformance.Op("vm", c.action, 0))
			if err := e.Forget(t.Context(), "other"); err != nil {
				t.Errorf("%+v: the cleanup of another resource failed: %v", c, err)
			}
			refusal := e.Forget(t.Context(), "vm")
			w, err := e.Watch(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer w.Close()
			if kept := len(w.Snapshot().Results) > 0; kept != c.kept || (refusal != nil) != c.kept {
				t.Errorf("%+v: the cleanup returned %v and kept the result: %t", c, refusal, kept)
			}
		})
	}
}
