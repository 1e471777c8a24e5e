// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/link"
)

// releaseLimit is how long a stop tries to tell the remote machine. It succeeds either
// way: fencing of a dead machine comes after it.
const releaseLimit = time.Second

// connections is the agent ocf:pacemaker:remote. It makes this node the holder of a remote
// machine and watches that; the controller attaches to whatever this node holds.
type connections struct {
	dialer link.Dialer
	dir    string // has a hold file for each connection that was started here
	guests *awaitedGuests
}

func (c connections) run(ctx context.Context, req agents.Request) agents.Result {
	if req.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, req.Timeout)
		defer cancel()
	}
	file := filepath.Join(c.dir, url.PathEscape(req.Instance)+".hold")
	held := link.ReadHold(file)
	host, _ := os.Hostname() // for who runs the agent by hand
	target, err := link.TargetOf(link.Hold{Node: req.Instance, Host: cmp.Or(req.Params["CRM_meta_on_node"], held.Host, host)}, req.Params)
	switch {
	case req.Action == "stop":
		if held.Host != "" && err == nil {
			ctx, cancel := context.WithTimeout(ctx, releaseLimit)
			defer cancel()
			_ = c.dialer.Ask(ctx, target, link.Release)
		}
		return resultOf(ctx, link.WriteHold(file, link.Hold{}))
	case req.Action == "monitor" && held.Host == "":
		return agents.Result{Exit: agents.NotRunning}
	case err != nil:
		return agents.Failed(agents.NotConfigured, agents.StatusDone, "%v", err)
	}
	switch req.Action {
	case "start", "migrate_from":
		ctx, done := c.guests.await(ctx, req.Params["CRM_meta_container"])
		defer done()
		if err = link.WriteHold(file, target.Hold); err == nil {
			err = c.dialer.Ask(ctx, target, link.Claim)
		}
		if err != nil && errors.Is(context.Cause(ctx), errGuestDown) {
			return agents.Failed(agents.NotRunning, agents.StatusDone, "%v", errGuestDown)
		}
	case "monitor":
		err = c.dialer.Ask(ctx, target, link.Check)
		if req.Probe() && err != nil && !errors.Is(ctx.Err(), context.Canceled) {
			return agents.Result{Exit: agents.NotRunning}
		}
		if errors.Is(err, link.ErrTaken) {
			err = nil // the machine is well and must not be fenced; the controller lets it go
		}
	case "migrate_to", "reload", "reload-agent", "validate-all":
	default:
		return agents.Result{Exit: agents.Unimplemented}
	}
	return resultOf(ctx, err)
}

func resultOf(ctx context.Context, err error) agents.Result {
	status := agents.StatusDone
	switch {
	case err == nil:
		return agents.Result{}
	case errors.Is(err, link.ErrKey):
		return agents.Failed(agents.InvalidParam, status, "%v", err) // another node may have it
	case errors.Is(ctx.Err(), context.Canceled):
		status = agents.StatusCancelled
	case ctx.Err() != nil:
		status = agents.StatusTimeout
	}
	return agents.Failed(agents.GenericError, status, "%v", err)
}
