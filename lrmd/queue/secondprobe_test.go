// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/lrmd"
)

// In maintenance mode, the cluster does not stop a resource after a failed probe, and an administrator may
// clean up the failure instead. The running resource must never be reported as stopped, however many
// cleanups there are.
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
