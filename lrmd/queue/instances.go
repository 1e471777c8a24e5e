// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"
	"maps"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// uncheckedReason begins the exit reason of a probe that could not check an active resource.
const uncheckedReason = "the resource was active on this node, and the probe cannot check it: "

// minSecondRun is the minimum timeout of a second run, unless the operation's own timeout is shorter. It is well
// below the default cluster-delay, which the DC allows on top of that timeout.
const minSecondRun = 20 * time.Second

// instances returns the resources that may be active. Older releases do not save the Instances field, so
// the Results and Strays fields are consulted too.
func (s Saved) instances() lrmd.Instances {
	m := lrmd.Instances{}
	for _, r := range s.Results {
		m.Observe(r)
	}
	m.Suspect(s.Strays...)
	m.Merge(s.Instances...)
	return m
}

// checkProbe keeps an inconclusive probe from causing a second copy of a resource to start. The scheduler
// takes the probe results "not installed" and "invalid parameter" to mean "stopped". If the resource is
// known to have been active on this node, checkProbe turns these results into a failure. The scheduler then
// stops the resource before it starts another copy.
//
// After a failed probe or stop has been cleaned up, the result is left unchanged. An administrator can therefore clear
// the failure if the resource's software has really been removed.
func (c *Core) checkProbe(res lrmd.Result) lrmd.Result {
	i := c.instances.For(res.Op)
	if res.Op.Action == "monitor" && isUnchecked(res) && i.Known() && !c.isFailureCleanedUp(res.Op.Resource) {
		res.ExitReason = uncheckedReason + cmp.Or(res.ExitReason, res.ExitCode.Word())
		res.ExitCode, res.Status = outcome.GenericError, lrmd.StatusDone
	}
	return res
}

// isFailureCleanedUp reports whether a probe or stop of a resource has failed, and its history has been erased since.
// The scheduler also repeats a probe whose failure has expired, but no administrator has checked the node then.
func (c *Core) isFailureCleanedUp(resource string) bool {
	probe, hasProbe := c.history[Key{Resource: resource, Action: "monitor"}]
	wasBelieved := hasProbe && isUnchecked(probe)
	return c.instances[resource].Failed && (!hasProbe || wasBelieved)
}

// degradedStopReason is the exit reason of a stop whose agent exited with the "degraded" code and gave no reason.
const degradedStopReason = "the agent reports that the resource is degraded, and therefore still active"

// resolveDegraded converts the exit code "active but degraded" to a failure for a stop, and to success for any
// other action except a monitor. Such actions can return that code because agents often pass on the result of their
// own monitor function.
func resolveDegraded(res lrmd.Result) lrmd.Result {
	switch {
	case res.ExitCode != outcome.Degraded || res.Op.Action == "monitor":
	case res.Op.Action == "stop":
		res.ExitCode, res.ExitReason = outcome.GenericError, cmp.Or(res.ExitReason, degradedStopReason)
	default:
		res.ExitCode = outcome.OK
	}
	return res
}

// isUnchecked reports whether a probe's result is "not installed" or "invalid parameter". The scheduler
// reads both as "stopped", although the agent could not check the resource.
func isUnchecked(res lrmd.Result) bool {
	return res.ExitCode == outcome.NotInstalled || res.ExitCode == outcome.InvalidParam
}

// needsSecondProbe reports whether a probe must be repeated with the agent and parameters that the resource
// was last active with. That is necessary if the probe's result counts as "stopped" or "unpromoted" but the
// configuration has changed, because the probe may then have missed the old instance or its role. The controller can also
// ask for the repetition. If the probe used the recorded parameters and found an unpromoted instance, it is repeated with
// the parameters of a failed reload, if there was one.
func (c *Core) needsSecondProbe(e *entry, res lrmd.Result) bool {
	if e.op.Action != "monitor" || e.recurs() || e.firstRun != nil {
		return false
	}
	if res.ExitCode != outcome.NotRunning && !isUnchecked(res) && !findsUnpromoted(e.op, res) && !needsComparison(e.op, res) {
		return false
	}
	i := c.instances.For(e.op)
	if isRecordedWith(i, e.op) {
		return findsUnpromoted(e.op, res) && i.Reloaded != nil && !maps.Equal(i.Reloaded, i.Params)
	}
	return i.Known()
}

// isRecordedWith reports whether an operation has the agent and the parameters of an instance.
func isRecordedWith(i lrmd.Instance, op lrmd.Op) bool {
	return i.Agent == op.Agent && maps.Equal(i.Params, lrmd.InstanceParams(op.Params))
}

// needsComparison reports whether a probe has found a healthy service that may still run with its recorded parameters; see
// [lrmd.Op.PreferringRecordedParams].
func needsComparison(probe lrmd.Op, res lrmd.Result) bool {
	return probe.PrefersRecordedParams() && res.ShowsActive() && res.ExitCode != outcome.FailedPromoted
}

// noteProbedParams records the parameters with which a probe has found a service that may also run with its recorded
// parameters. An administrator may have restarted the service while the cluster was away, so a stop must undo both sets.
func (c *Core) noteProbedParams(res lrmd.Result) {
	if i := c.instances[res.Op.Resource]; needsComparison(res.Op, res) {
		i.Probed = lrmd.InstanceParams(res.Op.Params)
		c.instances[i.Resource] = i
		c.emit(Save{Change{Instance: &i}})
	}
}

// withKeptParams returns the result of a probe with the recorded parameters if those stay in effect. The scheduler compares
// the result with the configuration, so a pending restart then does not depend on the memory of the controller.
func (c *Core) withKeptParams(res lrmd.Result) lrmd.Result {
	if i := c.instances.For(res.Op); i.IsKeptBy(res) && res.ExitCode != outcome.FailedPromoted {
		res.Op = i.Apply(res.Op)
	}
	return res
}

// needsSecondStop reports whether a successful stop must be repeated with other parameters; see [lrmd.Instance.OtherParams].
func (c *Core) needsSecondStop(e *entry, res lrmd.Result) bool {
	if e.op.Action != "stop" || e.recurs() || e.firstRun != nil || !succeeded(res) {
		return false
	}
	return c.instances[e.op.Resource].OtherParams(e.op) != nil
}

func succeeded(res lrmd.Result) bool {
	return res.Status == lrmd.StatusDone && res.ExitCode == outcome.OK
}

// opToRun returns the operation to pass to the agent for e. A second probe gets the recorded agent and parameters, unless
// the first probe already used them. In that case, and for a second stop or demotion, the run gets
// [lrmd.Instance.OtherParams]. The first run's duration is subtracted from the second run's timeout.
func (c *Core) opToRun(e *entry) lrmd.Op {
	if e.firstRun == nil {
		return e.op
	}
	i := c.instances[e.op.Resource]
	if e.op.Action != "monitor" || isRecordedWith(i, e.op) {
		i.Params = i.OtherParams(e.op)
	}
	op := i.Apply(e.op)
	op.Timeout = max(op.Timeout-e.firstRun.Ran, min(op.Timeout, minSecondRun))
	return op
}

// chooseResult returns the result to report for an operation, given the result of its last run.
//
// A failure of a second stop is only noted in the exit reason. A reload usually fails because its parameters are
// wrong, and then the stop fails with them too. A mistake in a parameter must not get the node fenced.
func (c *Core) chooseResult(e *entry, res lrmd.Result) lrmd.Result {
	switch {
	case e.firstRun == nil:
		return res
	case e.op.Action == "demote":
		return chooseDemotion(*e.firstRun, res)
	case e.op.Action != "stop":
		return c.chooseProbe(e, res)
	}
	stop := *e.firstRun
	stop.Ended, stop.Ran = res.Ended, stop.Ran+res.Ran
	if !succeeded(res) {
		stop.ExitReason = "the resource has stopped, but a second stop with the parameters of its last reload or probe has failed: " +
			cmp.Or(res.ExitReason, res.ExitCode.Word())
	}
	return stop
}

// chooseProbe decides which result to report for a probe that ran twice.
//
// The first probe uses the new parameters, and the second uses the old ones. Normally the second result is reported,
// so that the scheduler sees the change and restarts the resource. The first result is reported if the second probe
// found the resource stopped, or if it failed after the cleanup of a failed probe or stop. Repeated failures
// suggest that the old parameters are wrong, and an administrator must be able to recover by correcting them and
// running a cleanup. For a running instance of a promotable clone, see [Core.chooseRole]. Its second probe may use the
// parameters of a failed reload instead.
func (c *Core) chooseProbe(e *entry, res lrmd.Result) lrmd.Result {
	switch {
	case res.ExitCode == outcome.NotRunning:
		return *e.firstRun
	case needsComparison(e.op, *e.firstRun) && res.Status == lrmd.StatusDone && res.ExitCode == e.firstRun.ExitCode:
	case findsUnpromoted(e.op, *e.firstRun):
		if isRecordedWith(c.instances[e.op.Resource], e.op) {
			res.Op = e.firstRun.Op // The parameters of a failed reload must not replace the recorded ones.
		}
		return c.chooseRole(*e.firstRun, res)
	case needsComparison(e.op, *e.firstRun):
		return *e.firstRun // Only the new parameters describe the service correctly.
	case c.isFailureCleanedUp(e.op.Resource) && !res.ShowsActive():
		return *e.firstRun
	}
	res.Op.Timeout = e.op.Timeout
	return res
}
