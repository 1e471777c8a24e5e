// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that a stop fails if only its second run, which uses the parameters of the start, fails. After a
// refresh has erased the start from the history, a controller might request the stop with the
// currently configured parameters. The first run uses those parameters, finds no service and succeeds. If the second
// run then fails, the service is still running.
func TestStopFailsIfItFailsWithParametersOfStart(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	for _, out, _ := c.Submit(0, orderedStop("new")); len(out) > 0; out = out[1:] {
		switch o := out[0].(type) {
		case Start:
			var res lrmd.Result
			if o.Op.Params["device"] == "old" {
				res.ExitCode = outcome.GenericError
			}
			out = append(out, c.Finished(0, o.Run, res)...)
		case Report:
			if succeeded(o.Result) {
				t.Errorf("the stop counts as a success, although the service still runs; exit reason: %q", o.Result.ExitReason)
			}
		}
	}
}
