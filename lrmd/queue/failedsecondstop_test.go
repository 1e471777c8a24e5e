// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// A controller of an older release orders a stop with the configured parameters if a refresh has erased the start. That
// stop finds nothing and succeeds. The service keeps running if the stop with the parameters of its start then fails.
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
