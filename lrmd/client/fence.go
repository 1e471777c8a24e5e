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
	// patience is how long fencing waits for an executor that does not answer: a
	// restart of the daemon takes less.
	patience = 5 * time.Second
	// askTimeout is how long one question may take whether it is there.
	askTimeout = 2 * time.Second
	askPause   = 50 * time.Millisecond
	// killTime is what the executor may need beyond an agent's time to end it.
	killTime = 3 * time.Second
	// maxLost bounds how often an agent is started whose executor dies.
	maxLost = 3
)

// Devices has the executor run fence agents, as [fence.Class] does in its own
// process. It is safe for concurrent use.
type Devices struct {
	Client *Client
	Clock  clock.Clock
	Log    *slog.Logger
	// Own runs the agents where the executor does not answer, or is of a release that
	// cannot run them: so it is between the installation of a new release and the
	// restart of the node. It has the rights of this process, which are enough for
	// devices in the network. A cluster that cannot fence recovers nothing.
	Own *fence.Class

	mu     sync.Mutex
	silent time.Duration // when the executor was first found silent; guarded by mu
	asked  time.Duration // when it was last, 0 if it answered since; guarded by mu
}

// errOld says that the executor runs no fence agents.
var errOld = errors.New("client: lrmd is of an older release, restart quorate-lrmd.service")

// Info returns what an agent's metadata say.
func (d *Devices) Info(ctx context.Context, agent string) (fence.Info, error) {
	if err := d.await(ctx); err != nil {
		if d.alone(ctx, agent, err) {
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
		return fence.Info{}, fmt.Errorf("client: metadata of %s: %w", agent, err)
	}
	return fence.InfoOf(a), nil
}

// Call runs an action of a device once.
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

// run has the agent started once more where its executor dies, which ends the first
// one. All that takes no longer than the action may: later the node may be back.
func (d *Devices) run(ctx context.Context, call fence.Call) (r agents.Result, hosts []string) {
	end := d.Clock.Now() + call.Timeout
	for tried := 1; ; tried++ {
		err := d.await(ctx)
		if call.Timeout = end - d.Clock.Now(); call.Timeout <= 0 {
			return agents.Failed(agents.GenericError, agents.StatusTimeout, "the executor of this node did not fence in time"), nil
		}
		if err != nil {
			return d.runAlone(ctx, call, err)
		}
		r, hosts, lost := d.order(ctx, call)
		if !lost || tried == maxLost {
			return r, hosts
		}
	}
}

// order has the executor run the agent; lost reports that it died or was stopped
// meanwhile.
func (d *Devices) order(ctx context.Context, call fence.Call) (r agents.Result, hosts []string, lost bool) {
	ctx, cancel := context.WithTimeout(ctx, call.Timeout+killTime)
	defer cancel()
	resp, err := d.Client.api.Fence(ctx, wire.FromFenceCall(call))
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
	return agents.Failed(agents.GenericError, how, "the executor of this node did not fence: %v", err)
}

// runAlone does without the executor, if that can be.
func (d *Devices) runAlone(ctx context.Context, call fence.Call, why error) (agents.Result, []string) {
	switch {
	case !d.alone(ctx, call.Agent, why):
		return failed(ctx, why), nil
	case call.Action == "list":
		hosts, r := d.Own.Hosts(ctx, call)
		return r, hosts
	default:
		return d.Own.Call(ctx, call), nil
	}
}

// alone reports whether this process has to run an agent itself.
func (d *Devices) alone(ctx context.Context, agent string, why error) bool {
	if d.Own == nil || ctx.Err() != nil {
		return false
	}
	d.Log.Warn("fence agent runs without the executor, and with fewer rights", "agent", agent, "error", why)
	return true
}

// await returns when the executor answers, or when it has not for too long.
func (d *Devices) await(ctx context.Context) error {
	for {
		ask, cancel := context.WithTimeout(ctx, askTimeout)
		_, err := d.Client.api.Fence(ask, &lrmdv1.FenceRequest{})
		cancel()
		silence := d.silence(err == nil)
		switch {
		case err == nil:
			return nil
		case status.Code(err) == codes.Unimplemented, status.Code(err) == codes.PermissionDenied:
			return errOld // a method that it does not know is refused to everybody
		case silence >= patience:
			return d.Client.errs.FromStatus(err)
		}
		t := d.Clock.NewTimer(askPause)
		select {
		case <-ctx.Done():
			t.Stop()
			return ctx.Err()
		case <-t.C():
		}
	}
}

// silence returns for how long the executor has not answered. What was waited for
// it before counts, so that a fencing with several steps waits once.
func (d *Devices) silence(answered bool) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if answered {
		d.asked = 0
		return 0
	}
	now := d.Clock.Now()
	if d.asked == 0 || now-d.asked > patience {
		d.silent = now
	}
	d.asked = now
	return now - d.silent
}

// Reset has the executor restart the machine. It returns only where that fails.
func (d *Devices) Reset(ctx context.Context) error {
	if err := d.await(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	_, err := d.Client.api.Reset(ctx, &lrmdv1.ResetRequest{})
	return d.Client.errs.FromStatus(err)
}

// Feed has the executor feed the watchdog, and returns its name. A timeout of 0 disarms it.
func (c *Client) Feed(ctx context.Context, timeout time.Duration) (string, error) {
	resp, err := c.api.Feed(ctx, &lrmdv1.FeedRequest{Timeout: durationpb.New(timeout)})
	return resp.GetName(), c.errs.FromStatus(err)
}

// Vouch tells the executor how the node stands, and returns what watches its SBD disks, or "".
// An executor of an older release answers [errors.ErrUnsupported].
func (c *Client) Vouch(ctx context.Context, s lrmd.Standing) (string, error) {
	resp, err := c.api.Vouch(ctx, &lrmdv1.VouchRequest{Sound: s.Sound, Left: s.Left})
	if code := status.Code(err); code == codes.Unimplemented || code == codes.PermissionDenied {
		return "", errors.ErrUnsupported
	}
	return resp.GetWatcher(), c.errs.FromStatus(err)
}
