// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"strings"

	"github.com/quorate/quorate/agents"
)

// RunScript calls run, which runs an action of an init script, and returns its result. Many scripts pass their
// actions on to the unit with the same name. RunScript keeps that unit running during a shutdown of the machine until
// the cluster stops the resource.
func (c *Class) RunScript(ctx context.Context, req agents.Request, run func() agents.Result) agents.Result {
	name := strings.TrimSuffix(req.Type, ".sh") + ".service"
	if !isRunnableUnitName(name) {
		return run()
	}
	var r agents.Result
	if req.Action == "stop" {
		stopping, cancel := context.WithTimeout(ctx, timeoutOf(req))
		defer cancel()
		c.superviseStop(stopping, name, func() bool {
			r = run()
			return isSuccess(r)
		})
	} else {
		r = run()
	}
	c.track(ctx, req, name, r)
	return r
}
