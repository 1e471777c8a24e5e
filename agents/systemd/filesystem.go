// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"

	sdunit "github.com/coreos/go-systemd/v22/unit"

	"github.com/quorate/quorate/agents"
)

// TrackMount creates or removes the hold unit of a Filesystem resource after an action. It returns the action's result r,
// or a failure; see [Class.ensureHold].
//
// The hold unit keeps systemd from unmounting the file system during a shutdown. systemd treats every mount as
// a unit, and would otherwise unmount a network file system while the cluster's services still use it.
func (c *Class) TrackMount(ctx context.Context, req agents.Request, r agents.Result) agents.Result {
	name := mountUnitName(req.Params["directory"])
	switch {
	case name == "" || !isSuccess(r):
	case req.Action == "stop":
		_ = c.changeHold(ctx, name, c.mgr.unhold) // The failure is logged, and a leftover hold only orders the shutdown.
	case req.Interval > 0:
		go c.ensureHold(context.WithoutCancel(ctx), req, name, r, c.mgr.holdMount) // A busy systemd must not delay the monitor.
	case req.Action == "start" || req.Action == "monitor":
		return c.ensureHold(ctx, req, name, r, c.mgr.holdMount)
	}
	return r
}

// mountUnitName returns the name of the unit for a mount point, or "" if the path is not absolute.
func mountUnitName(path string) string {
	if !filepath.IsAbs(path) {
		return ""
	}
	return sdunit.UnitNamePathEscape(filepath.Clean(path)) + ".mount"
}
