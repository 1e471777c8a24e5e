// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server/wire"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

const (
	// executorTimeout is how long fencing waits for an unresponsive executor. It is long
	// enough for the executor to restart.
	executorTimeout = 5 * time.Second
	// pingTimeout limits a single check of whether the executor responds.
	pingTimeout  = 2 * time.Second
	pingInterval = 50 * time.Millisecond
	// killTime is the extra time that the executor may need to kill an agent that has
	// timed out.
	killTime = 3 * time.Second
	// maxAttempts limits how many times a fence agent is started if the executor keeps
	// dying.
	maxAttempts = 3
)

// Devices runs fence agents through the executor. It offers the same operations as
// [fence.Class], which runs them in the calling process. It is safe for concurrent use.
type Devices struct {
	Client *Client
	Clock  clock.Clock
	Log    *slog.Logger
	// The Own field is a fallback that runs fence agents in this process. The fallback is used if the executor does not
	// respond. Without the fallback, the cluster could neither fence nodes nor recover resources in that situation.
	//
	// With the fallback, a fence agent has only the privileges of this process. These privileges are sufficient for
	// fence devices that are reached over the network.
	Own *fence.Class

	mu           sync.Mutex
	firstFailure time.Duration // when the executor first failed to respond; guarded by mu
	lastFailure  time.Duration // when it last failed to respond, or 0 after a response; guarded by mu
}

// Info returns a summary of a fence agent's metadata.
func (d *Devices) Info(ctx context.Context, agent string) (fence.Info, error) {
	if err := d.waitForExecutor(ctx); err != nil {
		if d.useFallback(ctx, agent, err) {
			return d.Own.Info(ctx, agent)
		}
		return fence.Info{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, fence.MetadataTimeout+killTime)
	defer cancel()
	text, err := d.Client.Metadata(ctx, lrmd.Agent{Class: "stonith", Type: agent})
	if err != nil {
		return fence.Info{}, err
	}
	a, err := metadata.Parse([]byte(text))
	if err != nil {
		return fence.Info{}, fmt.Errorf("client: cannot get the metadata of %s: %w", agent, err)
	}
	return fence.InfoOf(a), nil
}

// Call runs one action on a fence device.
func (d *Devices) Call(ctx context.Context, call fence.Call) agents.Result {
	r, _ := d.run(ctx, call)
	return r
}

// Hosts asks a device which nodes it can fence.
func (d *Devices) Hosts(ctx context.Context, call fence.Call) ([]string, agents.Result) {
	call.Action, call.Target = "list", ""
	r, hosts := d.run(ctx, call)
	return hosts, r
}

// run runs a fence agent through the executor. If the executor dies, the agent dies too, and the call is retried.
// No retry begins after the action's timeout has expired, because such a late retry could fence a node that has
// already rejoined.
func (d *Devices) run(ctx context.Context, call fence.Call) (r agents.Result, hosts []string) {
	end := d.Clock.Now() + call.Timeout
	for tried := 1; ; tried++ {
		err := d.waitForExecutor(ctx)
		call.Timeout = end - d.Clock.Now()
		if call.Timeout <= 0 {
			return agents.Failed(agents.GenericError, agents.StatusTimeout,
				"timed out waiting for the local executor to run the fence agent"), nil
		}
		if err != nil {
			return d.runLocally(ctx, call, err)
		}
		r, hosts, lost := d.runOnce(ctx, call)
		if !lost || tried == maxAttempts {
			return r, hosts
		}
	}
}

// runOnce asks the executor to run the fence agent. It also reports whether the executor
// died or was stopped during the call.
func (d *Devices) runOnce(ctx context.Context, call fence.Call) (r agents.Result, hosts []string, lost bool) {
	ctx, cancel := context.WithTimeout(ctx, call.Timeout+killTime)
	defer cancel()
	req := wire.FromFenceCall(call)
	req.Deadline = durationpb.New(clock.Boottime().Now() + call.Timeout)
	resp, err := d.Client.api.Fence(ctx, req)
	if err != nil {
		code := status.Code(err)
		return failed(ctx, d.Client.errs.FromStatus(err)), nil, ctx.Err() == nil && (code == codes.Unavailable || code == codes.Canceled)
	}
	r, hosts = wire.ToFencing(resp)
	return r, hosts, false
}

func failed(ctx context.Context, err error) agents.Result {
	how := agents.StatusError
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		how = agents.StatusTimeout
	case ctx.Err() != nil:
		how = agents.StatusCancelled
	}
	return agents.Failed(agents.GenericError, how, "the local executor could not run the fence agent: %v", err)
}

// runLocally runs the agent in this process, if that is possible.
func (d *Devices) runLocally(ctx context.Context, call fence.Call, why error) (agents.Result, []string) {
	switch {
	case !d.useFallback(ctx, call.Agent, why):
		return failed(ctx, why), nil
	case call.Action == "list":
		hosts, r := d.Own.Hosts(ctx, call)
		return r, hosts
	default:
		return d.Own.Call(ctx, call), nil
	}
}

// useFallback reports whether this process should run the agent itself, and logs a
// warning if so.
func (d *Devices) useFallback(ctx context.Context, agent string, why error) bool {
	if d.Own == nil || ctx.Err() != nil {
		return false
	}
	d.Log.Warn("the executor is unavailable; running the fence agent directly, with fewer privileges",
		"agent", agent, "error", why)
	return true
}

// waitForExecutor waits until the executor responds. It returns an error if the executor has been
// unresponsive for executorTimeout.
func (d *Devices) waitForExecutor(ctx context.Context) error {
	for {
		ask, cancel := context.WithTimeout(ctx, pingTimeout)
		_, err := d.Client.api.Fence(ask, &lrmdv1.FenceRequest{})
		cancel()
		silence := d.trackDowntime(err == nil)
		switch {
		case err == nil:
			return nil
		case silence >= executorTimeout:
			return d.Client.errs.FromStatus(err)
		}
		t := d.Clock.NewTimer(pingInterval)
		select {
		case <-ctx.Done():
			t.Stop()
			return ctx.Err()
		case <-t.C():
		}
	}
}

// trackDowntime records whether the executor answered, and returns how long the executor has been unresponsive. The
// downtime is measured from the first of the recent unanswered calls, not from the latest one. Otherwise, each step of
// a fencing operation would wait for the whole executorTimeout again.
func (d *Devices) trackDowntime(answered bool) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if answered {
		d.lastFailure = 0
		return 0
	}
	now := d.Clock.Now()
	if d.lastFailure == 0 || now-d.lastFailure > executorTimeout {
		d.firstFailure = now
	}
	d.lastFailure = now
	return now - d.firstFailure
}

// Reset asks the executor to reboot the machine. It returns only if that fails.
func (d *Devices) Reset(ctx context.Context) error {
	if err := d.waitForExecutor(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	_, err := d.Client.api.Reset(ctx, &lrmdv1.ResetRequest{})
	return d.Client.errs.FromStatus(err)
}

// Feed asks the executor to feed the watchdog and returns the watchdog's name. A timeout
// of 0 disarms the watchdog. The executor does not feed the watchdog after the deadline of ctx.
func (c *Client) Feed(ctx context.Context, timeout time.Duration) (string, error) {
	resp, err := c.api.Feed(ctx, &lrmdv1.FeedRequest{Timeout: durationpb.New(timeout), Deadline: bootDeadline(ctx)})
	return resp.GetName(), c.errs.FromStatus(err)
}

// bootDeadline returns the deadline of ctx as a reading of CLOCK_BOOTTIME, or nil if there is none.
func bootDeadline(ctx context.Context) *durationpb.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return nil
	}
	now := clock.Boottime()
	return durationpb.New(now.Now() + deadline.Sub(now.Wall()))
}

// Vouch reports the node's health to the executor. It returns the name of the program that monitors the node's SBD
// disks, or "" if there is no such program. If the report arrives after the deadline of ctx, the executor does not
// accept it as proof that the node is healthy.
func (c *Client) Vouch(ctx context.Context, s lrmd.Standing) (string, error) {
	resp, err := c.api.Vouch(ctx, &lrmdv1.VouchRequest{
		Sound: s.Sound, Left: s.Left, Detached: s.Detached, Slot: s.Slot, Deadline: bootDeadline(ctx),
	})
	return resp.GetWatcher(), c.errs.FromStatus(err)
}
