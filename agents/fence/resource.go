// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/internal/fenceparam"
)

// Run runs an action of a STONITH resource.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	switch {
	case req.Action == "stop":
		_ = os.Remove(c.markerPath(req.Instance))
		return agents.Result{}
	case req.Probe():
		return c.probeMarker(req.Instance)
	case req.Action == "start":
		return c.start(ctx, req)
	case req.Action == "monitor":
		if r := c.probeMarker(req.Instance); r.Exit != agents.OK {
			return r
		}
		return c.monitorDevice(ctx, req)
	}
	return agents.Failed(agents.Unimplemented, agents.StatusDone, "STONITH resources do not support the action %q", req.Action)
}

// markerPath returns the path of the file that records that a resource is started on this
// node.
func (c *Class) markerPath(instance string) string {
	// Replace any slash in the resource name. The schema forbids slashes, but the name is
	// untrusted input.
	return filepath.Join(c.cfg.State, strings.ReplaceAll(instance, "/", "_")+".started")
}

func (c *Class) probeMarker(instance string) agents.Result {
	switch _, err := os.Stat(c.markerPath(instance)); {
	case err == nil:
		return agents.Result{}
	case exec.Absent(err):
		return agents.Result{Exit: agents.NotRunning}
	default:
		return agents.Failed(agents.GenericError, agents.StatusError, "%v", err)
	}
}

func (c *Class) start(ctx context.Context, req agents.Request) agents.Result {
	r := c.monitorDevice(ctx, req)
	if r.Status != agents.StatusDone || r.Exit != agents.OK {
		return r
	}
	err := os.MkdirAll(c.cfg.State, 0o700)
	if err == nil {
		err = os.WriteFile(c.markerPath(req.Instance), nil, 0o600)
	}
	if err != nil {
		return agents.Failed(agents.GenericError, agents.StatusError, "%v", err)
	}
	return r
}

// monitorDevice runs the device's monitor action, with retries. The timeout starts when the device is free, because
// a device that is busy with a fencing has not failed.
func (c *Class) monitorDevice(ctx context.Context, req agents.Request) agents.Result {
	opts, _ := fenceparam.ParseOptions(req.Params)
	ck := c.clock()
	release := c.limiter.acquire(ctx, ck, Call{Device: req.Instance, Params: req.Params, Action: "monitor"})
	if release == nil {
		return deviceBusy(ctx)
	}
	defer release()
	total := opts.Timeout("monitor", req.Timeout)
	if req.Timeout > 0 {
		total = min(total, req.Timeout)
	}
	began := ck.Now()
	left := total
	for tried := 1; ; tried++ {
		r := c.runAgent(ctx, Call{
			Device: req.Instance, Agent: req.Type, Params: req.Params, Action: "monitor",
			Timeout: left, Started: req.Started, Env: req.Env,
		}, ck.Now())
		left = total - (ck.Now() - began)
		if !MayRetry(tried, opts.Retries("monitor"), left, total, r) {
			return r
		}
		if total > 0 {
			left = max(left, time.Millisecond)
		}
	}
}
