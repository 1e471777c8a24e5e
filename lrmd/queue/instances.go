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

// instances returns the resources that may be active. The state of an older release has only
// results and strays.
func (s Saved) instances() lrmd.Instances {
	m := lrmd.Instances{}
	for _, r := range s.Results {
		m.Observe(r)
	}
	m.Suspect(s.Strays...)
	m.Merge(s.Instances...)
	return m
}

// checkProbe turns a probe's "not installed" or "invalid parameter" into a failure if the
// resource is known to have been active here. The scheduler takes those two results to mean
// "stopped", and would start a second copy. After a failure it stops the resource first.
//
// The result stands once a probe or stop has failed, so that a cleanup can release a resource
// whose software is really gone.
func (c *Core) checkProbe(res lrmd.Result) lrmd.Result {
	i := c.instances[res.Op.Resource]
	unchecked := res.ExitCode == outcome.NotInstalled || res.ExitCode == outcome.InvalidParam
	if res.Op.Action == "monitor" && unchecked && i.Known() && !i.Failed {
		res.ExitReason = uncheckedReason + cmp.Or(res.ExitReason, res.ExitCode.Word())
		res.ExitCode, res.Status = outcome.GenericError, lrmd.StatusDone
	}
	return res
}
