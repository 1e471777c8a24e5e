// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This file decides which result to report when the probe of a promotable clone instance has run twice. That happens if
// the instance's parameters have changed. With the new parameters, the probe can mistake a promoted instance for an
// unpromoted one, so it is repeated with the old parameters.

// findsUnpromoted reports whether a probe has found an instance of a promotable clone running, but not promoted.
func findsUnpromoted(probe lrmd.Op, res lrmd.Result) bool {
	return probe.Params["CRM_meta_promoted_max"] != "" && res.ExitCode.ShowsUnpromoted()
}

// observeRole updates the set of instances that are known to be unpromoted.
func (c *Core) observeRole(res lrmd.Result) {
	switch action := res.Op.Action; {
	case (action == "start" || action == "demote") && res.Status == lrmd.StatusDone && findsUnpromoted(res.Op, res):
		c.unpromoted[res.Op.Resource] = true
	case res.ExitCode.ShowsPromoted(), action != "monitor" && res.Op.ShowsState():
		delete(c.unpromoted, res.Op.Resource)
	}
}

// chooseRole returns the result to report for a probe whose first run found an unpromoted instance. The first
// argument is the result of that run. The second argument is the result of the second run, which checked the role
// again with different parameters.
//
// If the second run failed and the instance might be in the promoted role, chooseRole returns a generic error. The
// second run's actual exit code and status must not reach the scheduler. Some of those values would make the scheduler
// consider the instance stopped, stop the whole clone, or repeat the probe with the old parameters.
func (c *Core) chooseRole(probe, check lrmd.Result) lrmd.Result {
	check.Op.Timeout = probe.Op.Timeout
	switch {
	case check.ExitCode.ShowsPromoted():
	case findsUnpromoted(probe.Op, check), c.unpromoted[probe.Op.Resource]:
		return probe
	default:
		check.ExitReason = "the resource is running, " +
			"but a second probe with the previous parameters could not determine its role: " +
			cmp.Or(check.ExitReason, check.ExitCode.Word())
		check.ExitCode, check.Status = outcome.GenericError, lrmd.StatusDone
	}
	return check
}
