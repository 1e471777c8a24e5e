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

// minSecondProbe is the timeout of a second probe if the first one has left less time than that.
const minSecondProbe = time.Second

// instances returns the resources that may be active. It also derives them from the Results and
// Strays fields, because older releases do not save the Instances field.
func (s Saved) instances() lrmd.Instances {
	m := lrmd.Instances{}
	for _, r := range s.Results {
		m.Observe(r)
	}
	m.Suspect(s.Strays...)
	m.Merge(s.Instances...)
	return m
}

// checkProbe prevents a failed probe from causing a second copy of a resource to start. The
// scheduler takes the probe results "not installed" and "invalid parameter" to mean "stopped". If
// the resource is known to have been active on this node, checkProbe turns these results into a
// failure. The scheduler then stops the resource before it starts another copy.
//
// Once a probe or stop has failed, later probe results are left unchanged. A cleanup can thus
// release a resource whose software has really been removed.
func (c *Core) checkProbe(res lrmd.Result) lrmd.Result {
	i := c.instances.For(res.Op)
	if res.Op.Action == "monitor" && isUnchecked(res) && i.Known() && !i.Failed {
		res.ExitReason = uncheckedReason + cmp.Or(res.ExitReason, res.ExitCode.Word())
		res.ExitCode, res.Status = outcome.GenericError, lrmd.StatusDone
	}
	return res
}

// isUnchecked reports whether the scheduler reads a probe's result as "stopped", although the agent could not look.
func isUnchecked(res lrmd.Result) bool {
	return res.ExitCode == outcome.NotInstalled || res.ExitCode == outcome.InvalidParam
}

// needsSecondProbe reports whether a probe counts as "stopped", but has not looked for the instance that
// is on record. That happens if the agent or the parameters changed before a refresh.
func (c *Core) needsSecondProbe(e *entry, res lrmd.Result) bool {
	if e.op.Action != "monitor" || e.recurs() || e.firstProbe != nil || res.ExitCode != outcome.NotRunning && !isUnchecked(res) {
		return false
	}
	i := c.instances.For(e.op)
	return i.Known() && (i.Agent != e.op.Agent || !maps.Equal(i.Params, lrmd.InstanceParams(e.op.Params)))
}

// opToRun returns the operation that the agent runs for e. A second probe looks for the instance that is on
// record, in the time that the first probe has left.
func (c *Core) opToRun(e *entry) lrmd.Op {
	if e.firstProbe == nil {
		return e.op
	}
	op := c.instances[e.op.Resource].Apply(e.op)
	op.Timeout = max(op.Timeout-e.firstProbe.Ran, minSecondProbe)
	return op
}

// chooseProbe returns the result to report for a one-shot operation. The result of a second probe carries
// the earlier parameters, so the scheduler sees the change and restarts the resource.
//
// The first result stands if the second probe finds nothing either. It also stands if the second probe
// fails after an earlier probe or stop has failed, because the earlier parameters may be the cause.
// Otherwise correcting them and cleaning up could never release the resource.
func (c *Core) chooseProbe(e *entry, res lrmd.Result) lrmd.Result {
	if e.firstProbe == nil {
		return res
	}
	if res.ExitCode == outcome.NotRunning || c.instances[e.op.Resource].Failed && !res.ShowsActive() {
		return *e.firstProbe
	}
	res.Op.Timeout = e.op.Timeout
	return res
}
