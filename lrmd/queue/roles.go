// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This file decides which result to report when a probe or demotion of a promotable clone instance has run twice.
//
// A probe runs twice if the instance's parameters have changed. With the new parameters, the probe can mistake a
// promoted instance for an unpromoted one, so it is repeated with the old parameters.
//
// A demotion runs twice after a failed reload. The reload might have applied its new parameters, and a demotion
// with the old parameters can then leave the instance promoted. The demotion is therefore repeated with the
// parameters of the reload.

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

// endsPromotion reports whether the result of a demotion tells the scheduler that the instance has left the
// promoted role.
func endsPromotion(res lrmd.Result) bool {
	return res.Status == lrmd.StatusDone && res.ExitCode.EndsPromotion()
}

// needsSecondDemotion reports whether a demotion must be repeated with other parameters; see [lrmd.Instance.OtherParams].
func (c *Core) needsSecondDemotion(e *entry, res lrmd.Result) bool {
	if e.op.Action != "demote" || e.recurs() || e.firstRun != nil || !endsPromotion(res) {
		return false
	}
	return c.instances[e.op.Resource].OtherParams(e.op) != nil
}

// chooseDemotion returns the result of a demotion that has run twice.
//
// If the first run succeeded, the demotion succeeds. A failure of the second run then appears only in the exit reason,
// because its cause is often just a wrong parameter. If the first run returned "not running", the instance might still
// be promoted. In that case the demotion fails if the second run fails.
func chooseDemotion(first, second lrmd.Result) lrmd.Result {
	res := first
	res.Ended, res.Ran = second.Ended, first.Ran+second.Ran
	if endsPromotion(second) {
		return res
	}
	res.ExitReason = "a second demotion, using the parameters of the last reload or probe, failed: " +
		cmp.Or(second.ExitReason, second.ExitCode.Word())
	if first.ExitCode == outcome.NotRunning {
		res.ExitCode = outcome.GenericError
	}
	return res
}
