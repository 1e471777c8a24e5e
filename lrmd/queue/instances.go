// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// uncheckedReason begins the exit reason of a probe that could not check an active resource.
const uncheckedReason = "the resource was active on this node, and the probe cannot check it: "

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
	i := c.instances[res.Op.Resource]
	unchecked := res.ExitCode == outcome.NotInstalled || res.ExitCode == outcome.InvalidParam
	if res.Op.Action == "monitor" && unchecked && i.Known() && !i.Failed {
		res.ExitReason = uncheckedReason + cmp.Or(res.ExitReason, res.ExitCode.Word())
		res.ExitCode, res.Status = outcome.GenericError, lrmd.StatusDone
	}
	return res
}
