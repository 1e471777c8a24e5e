// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that a stop fails if its second run fails with the parameters of a successful reload. After such a
// reload, the service is certainly using the reload's parameters. The first run of the stop uses other parameters, so
// it finds no service. If the second run then fails, the service is still running.
func TestStopFailsIfItFailsWithParametersOfSuccessfulReload(t *testing.T) {
	c := New(DefaultConfig(1))
	runToEnd(t, c, operation("start", "old"), 0)
	runToEnd(t, c, operation("reload-agent", "old"), 0)
	for _, out, _ := c.Submit(0, operation("stop", "new")); len(out) > 0; out = out[1:] {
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
