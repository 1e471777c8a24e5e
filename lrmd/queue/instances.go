// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"
	"maps"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// uncheckedReason is the prefix of the exit reason for a probe that could not check an active resource.
const uncheckedReason = "the probe cannot determine whether the resource is still active on this node: "

// minSecondRun is the minimum timeout for the second run of a probe that is repeated with different parameters. If
// the probe's configured timeout is shorter, that timeout is the minimum instead. The two runs together can thus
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
// scheduler interprets the probe results "not installed" and "invalid parameter" as "stopped". If the resource needs
// proof that it has stopped, checkProbe turns these results into a failure. The scheduler then stops the resource
// before it starts another copy.
func (c *Core) checkProbe(res lrmd.Result) lrmd.Result {
	if res.Op.Action == "monitor" && isUnchecked(res) && c.needsProof(res.Op.Resource) {
		res.ExitReason = uncheckedReason + cmp.Or(res.ExitReason, res.ExitCode.Word())
		res.ExitCode, res.Status = outcome.GenericError, lrmd.StatusDone
	}
	return res
}

// needsProof reports whether only a conclusive result may show a resource as stopped. That is the case while the resource
// has a hold, unless its failure has just been cleaned up. Without that exception, the failure could never be cleared after
// the resource's software has been uninstalled.
func (c *Core) needsProof(resource string) bool {
	return c.holds.Has(hold.Hold{Resource: resource}) && !c.cleanedUp[resource]
}

// noteCleanup handles a request to delete the history of one resource. A missing history is not evidence of such a request,
// because a restart of the executor or the controller deletes it too.
func (c *Core) noteCleanup(resource string) {
	if i, isRecorded := c.instances[resource]; isRecorded && (i.Failed || !i.Known()) {
		c.cleanedUp[resource] = true
	}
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

// needsSecondProbe reports whether a probe must run again with the agent and parameters that are recorded for the
// resource. A probe with other ones that reports "stopped" or "unpromoted" might have overlooked the running service or
// its role, and would then end a hold that is still needed. The controller can ask for a second run too.
func (c *Core) needsSecondProbe(e *entry, res lrmd.Result) bool {
	if e.op.Action != "monitor" || e.recurs() || e.firstRun != nil {
		return false
	}
	if res.ExitCode != outcome.NotRunning && !isUnchecked(res) && !findsUnpromoted(e.op, res) && !needsComparison(e.op, res) {
		return false
	}
	i := c.instances.For(e.op)
	return i.Known() && (i.Agent != e.op.Agent || !maps.Equal(i.Params, lrmd.InstanceParams(e.op.Params)))
}

// needsComparison reports whether a probe was marked by [lrmd.Op.KeepingParams] and has found the service.
func needsComparison(probe lrmd.Op, res lrmd.Result) bool {
	return probe.KeepsParams() && res.ShowsActive()
}

// opToRun returns the operation to pass to the agent for the entry e. Two kinds of run use the agent and parameters that
// are recorded in the [lrmd.Instance]:
//   - The second run of a probe, which also has only the rest of the timeout.
//   - A stop that a controller has requested, unless the instance has failed or is disowned. Other values could miss the
//     service. Clients other than controllers do not set CRM_meta_on_node, and may choose their parameters freely.
func (c *Core) opToRun(e *entry) lrmd.Op {
	op, i := e.op, c.instances[e.op.Resource]
	switch {
	case e.firstRun != nil:
		op.Timeout = max(op.Timeout-e.firstRun.Ran, min(op.Timeout, minSecondRun))
		return i.Apply(op)
	case op.Action == "stop" && op.Params["CRM_meta_on_node"] != "" && i.Known() && !i.Disowned && !i.Failed:
		return i.Apply(op)
	}
	return op
}

// chooseResult returns the result to report for an operation, given the result of its last run.
//
// For a probe that ran twice, that is normally the second result, so that the scheduler sees the changed parameters and
// restarts the resource. The first result is reported instead if the second run found the resource stopped.
//
// There is one more exception: the second run has failed, and an administrator has already cleaned up an earlier failed
// probe or stop. The first result is then reported too. The repeated failure suggests that the old parameters are
// wrong. The administrator must be able to recover by correcting the parameters and running a cleanup.
//
// If the first run found an unpromoted instance of a promotable clone, [Core.chooseRole] decides.
func (c *Core) chooseResult(e *entry, res lrmd.Result) lrmd.Result {
	switch {
	case e.firstRun == nil:
		res.Op = e.op
		return res
	case res.ExitCode == outcome.NotRunning:
		return *e.firstRun
	case needsComparison(e.op, *e.firstRun) && res.Status == lrmd.StatusDone && res.ExitCode == e.firstRun.ExitCode:
	case findsUnpromoted(e.op, *e.firstRun):
		return c.chooseRole(*e.firstRun, res)
	case needsComparison(e.op, *e.firstRun):
		return *e.firstRun // Only the new parameters describe the service correctly.
	case !c.needsProof(e.op.Resource) && !res.ShowsActive():
		return *e.firstRun
	}
	res.Op.Timeout = e.op.Timeout
	return res
}
