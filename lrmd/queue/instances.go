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

// uncheckedReason is the prefix of the exit reason for a probe that could not check an active resource.
const uncheckedReason = "the probe cannot determine whether the resource is still active on this node: "

// minSecondRun is the minimum timeout for the second run of an operation that is repeated with different parameters. If
// the operation's configured timeout is shorter, that timeout is the minimum instead. The two runs together can thus
// exceed the configured timeout by up to minSecondRun. After the configured timeout, the DC waits only for an
// additional cluster-delay. The value of minSecondRun is therefore well below the default cluster-delay.
const minSecondRun = 20 * time.Second

// The instances method returns the resources that might be active. It also looks at the Results and Strays fields,
// because journals of release 70c3bf3 lack the Instances field.
func (s Saved) instances() lrmd.Instances {
	m := lrmd.Instances{}
	for _, r := range s.Results {
		m.Observe(r)
	}
	m.Suspect(s.Strays...)
	m.Merge(s.Instances...)
	return m
}

// checkProbe prevents the cluster from starting a second copy of a resource after an inconclusive probe. The
// scheduler interprets the probe results "not installed" and "invalid parameter" as "stopped". If the resource is
// known to have been active on this node, checkProbe turns these results into a failure. The scheduler then stops
// the resource before it starts another copy.
//
// The probe's result is left unchanged if an administrator has cleaned up an earlier failed probe or stop of the
// resource. Without this exception, the failure could never be cleared after the resource's software has been
// uninstalled.
func (c *Core) checkProbe(res lrmd.Result) lrmd.Result {
	i := c.instances.For(res.Op)
	if res.Op.Action == "monitor" && isUnchecked(res) && i.Known() && !c.isFailureCleanedUp(res.Op.Resource) {
		res.ExitReason = uncheckedReason + cmp.Or(res.ExitReason, res.ExitCode.Word())
		res.ExitCode, res.Status = outcome.GenericError, lrmd.StatusDone
	}
	return res
}

// isFailureCleanedUp reports whether an administrator has run a cleanup after a probe or stop of the resource failed.
// The method infers a cleanup from the fact that the resource's history has been erased. A new probe is not proof of a
// cleanup, because the scheduler also sends a probe when a failure expires.
func (c *Core) isFailureCleanedUp(resource string) bool {
	probe, hasProbe := c.history[Key{Resource: resource, Action: "monitor"}]
	wasBelieved := hasProbe && isUnchecked(probe)
	return c.instances[resource].Failed && (!hasProbe || wasBelieved)
}

// degradedStopReason is the exit reason of a stop whose agent exited with the "degraded" code and gave no reason.
const degradedStopReason = "the agent reports that the resource is degraded, and therefore still active"

// resolveDegraded translates the exit code "active but degraded" for all actions except monitors. The code becomes a
// failure for a stop, and a success for any other action. Any action can return this code, because an agent often ends
// an action by returning the result of its own monitor function.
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

// needsSecondProbe reports whether a probe must run a second time with other parameters. There are two cases.
//
// In the first case, the configuration of an active resource has changed. The probe therefore did not use the agent and
// parameters that are recorded for the resource. If such a probe reports "stopped" or "unpromoted", it might have
// overlooked the running service or the service's promoted role. The probe is then repeated with the recorded agent and
// parameters. The controller can also ask for the probe to be repeated; see [lrmd.Op.PreferringRecordedParams].
//
// In the second case, the probe used the recorded parameters and found an unpromoted instance, but an earlier
// reload has failed. The probe is then repeated with the parameters of that reload.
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

// isRecordedWith reports whether op uses the same agent and parameters that are recorded in the instance i.
func isRecordedWith(i lrmd.Instance, op lrmd.Op) bool {
	return i.Agent == op.Agent && maps.Equal(i.Params, lrmd.InstanceParams(op.Params))
}

// needsComparison reports whether a probe was marked by [lrmd.Op.PreferringRecordedParams] and has found a healthy
// service. That service might still be running with its recorded parameters instead of the probe's parameters.
func needsComparison(probe lrmd.Op, res lrmd.Result) bool {
	return probe.PrefersRecordedParams() && res.ShowsActive() && res.ExitCode != outcome.FailedPromoted
}

// noteProbedParams saves a probe's parameters in the Probed field of the resource's [lrmd.Instance]. It saves them only
// if the service might be using either the probe's parameters or the previously recorded ones. That doubt arises if the
// service was unmanaged for a while, because an administrator might have restarted the service meanwhile. A later stop
// must then run once with each set of parameters.
func (c *Core) noteProbedParams(res lrmd.Result) {
	if i := c.instances[res.Op.Resource]; needsComparison(res.Op, res) {
		i.Probed = lrmd.InstanceParams(res.Op.Params)
		c.instances[i.Resource] = i
		c.emit(Save{Change{Instance: &i}})
	}
}

// withKeptParams returns the result to report for a probe that was marked by [lrmd.Op.KeepingParams]. If the probe
// found a healthy service, the result gets the resource's recorded parameters instead of the probe's parameters.
// Any other result is returned unchanged.
//
// The scheduler restarts a resource if the parameters in a result differ from the configuration. If the configuration
// has changed, reporting the recorded parameters therefore causes the necessary restart. This works even if the
// controller loses its in-memory state.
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

// opToRun returns the operation to pass to the agent for the entry e. The first run uses the
// operation as it was submitted. A second run uses different settings:
//   - A stop or demotion uses the parameters from [lrmd.Instance.OtherParams].
//   - A probe uses the agent and parameters that are recorded in the [lrmd.Instance].
//     If its first run already used those, it uses the parameters from OtherParams.
//
// In all cases, the duration of the first run is subtracted from the timeout of the second
// run.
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
// If the first run of a stop succeeds and the second run fails, the stop is reported as successful. Only the exit
// reason mentions the failure. The failure is tolerated because the second run often uses the parameters of a failed
// reload. Those parameters are usually wrong, so the stop fails with them too. A mistake in a parameter must not cause
// the node to be fenced. The failure does count if the second run used the recorded parameters, which are those
// of the resource's start or of its last successful reload.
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
	if i := c.instances[e.op.Resource]; !succeeded(res) && maps.Equal(i.OtherParams(e.op), i.Params) {
		stop.ExitCode, stop.Status, stop.ExitReason = res.ExitCode, res.Status, res.ExitReason
	} else if !succeeded(res) {
		stop.ExitReason = "the resource has stopped, but a second stop, using the parameters of the last reload or probe, failed: " +
			cmp.Or(res.ExitReason, res.ExitCode.Word())
	}
	return stop
}

// chooseProbe decides which result to report for a probe that ran twice. The first run used
// the new parameters, and the second run used the old ones.
//
// Normally the second result is reported, so that the scheduler sees the changed parameters
// and restarts the resource. The first result is reported instead if the second run found the
// resource stopped.
//
// There is one more exception: the second run has failed, and an administrator has already cleaned up an earlier failed
// probe or stop. The first result is then reported too. The repeated failure suggests that the old parameters are
// wrong. The administrator must be able to recover by correcting the parameters and running a cleanup.
//
// If the first run found an unpromoted instance of a promotable clone, [Core.chooseRole]
// decides. In that case the second run might have used the parameters of a failed reload
// instead of the old parameters.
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
