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

// releaseTimeout limits the time that the stop action of a connection resource spends on notifying the remote node. The
// stop succeeds even if the remote node does not reply. The stop must not depend on a reply, because the cluster stops
// the connection resource before it fences a remote node. A dead node never replies, so waiting for a reply would
// prevent its fencing.
const releaseTimeout = time.Second

// remoteAgent implements the ocf:pacemaker:remote agent. Only one cluster node at a time may control a remote node.
// The start action gives that control to the local node, whose controller then opens a session to the remote node.
// The monitor action checks the connection.
type remoteAgent struct {
	dialer link.Dialer
	dir    string // contains one file for each connection that is started on this node
	guests *awaitedGuests
}

func (c remoteAgent) run(ctx context.Context, req agents.Request) agents.Result {
	if req.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, req.Timeout)
		defer cancel()
	}
	file := filepath.Join(c.dir, url.PathEscape(req.Instance)+".hold")
	held := link.ReadHold(file)
	host, _ := os.Hostname() // fallback for when the agent is run by hand
	target, err := link.TargetOf(link.Hold{Node: req.Instance, Host: cmp.Or(req.Params["CRM_meta_on_node"], held.Host, host)}, req.Params)
	switch {
	case req.Action == "stop":
		if held.Host != "" && err == nil {
			ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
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
		ctx, done := c.guests.cancelIfGuestStops(ctx, req.Params["CRM_meta_container"])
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
			// Another cluster node has taken over the connection. Report success, because the remote node
			// is healthy and must not be fenced. The local controller will close its session.
			err = nil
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
		return agents.Failed(agents.InvalidParam, status, "%v", err) // another cluster node may have the right key
	case errors.Is(ctx.Err(), context.Canceled):
		status = agents.StatusCancelled
	case ctx.Err() != nil:
		status = agents.StatusTimeout
	}
	return agents.Failed(agents.GenericError, status, "%v", err)
}
