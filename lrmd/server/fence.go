// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server/wire"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// Power holds the executor's privileged services other than resource operations: fencing
// other nodes, resetting this machine and running alert agents.
type Power struct {
	Devices Devices
	// Env holds additional environment entries for fence agents.
	Env []string
	// Reset reboots the machine immediately. It returns only if that fails.
	Reset func() error
	// Feed feeds the watchdog and returns its name.
	Feed func(timeout time.Duration) (string, error)
	// Vouch passes the controller's report on this node's health to the SBD disk watcher, which is the program
	// that reads poison pills from this node's SBD disks. The result is the name of the watcher, or "" if the node
	// has no reliable watcher.
	Vouch func(lrmd.Standing) (string, error)
	// Alert starts an alert agent.
	Alert func(lrmd.Alert) error
}

// Devices runs fence agents. [fence.Class] implements it.
type Devices interface {
	Call(ctx context.Context, call fence.Call) agents.Result
	Hosts(ctx context.Context, call fence.Call) ([]string, agents.Result)
}

// maxFencing limits how many fence agents run at once.
const maxFencing = 256

type power struct {
	Power
	free *semaphore.Weighted
}

func newPower(p Power) power { return power{p, semaphore.NewWeighted(maxFencing)} }

// Fence runs a fence agent. If the caller disconnects, the agent keeps running until it finishes or times out. Killing
// the agent in the middle of a reboot could leave the target node powered off. Only a status query ends with its
// caller, so that it does not keep a fencing out of a device that accepts one session.
func (s *service) Fence(ctx context.Context, req *lrmdv1.FenceRequest) (*lrmdv1.FenceResponse, error) {
	if req.GetAction() == "" {
		return &lrmdv1.FenceResponse{}, nil
	}
	call := wire.ToFenceCall(req)
	call.Env = s.power.Env
	if call.Timeout <= 0 {
		return nil, fmt.Errorf("%w: %s action on device %s has no timeout", lrmd.ErrInvalid, call.Action, call.Device)
	}
	if deadline := req.GetDeadline(); deadline != nil {
		call.Timeout = min(call.Timeout, deadline.AsDuration()-clock.Boottime().Now())
	}
	if call.Timeout <= 0 {
		const reason = "the request timed out before lrmd read it; check the load on that node"
		return wire.FromFencing(agents.Failed(agents.GenericError, agents.StatusTimeout, reason), nil), nil
	}
	if !s.power.free.TryAcquire(1) {
		return nil, fmt.Errorf("%w: %d fence agents are already running", lrmd.ErrBusy, maxFencing)
	}
	agentCtx := ctx
	if call.Action != "status" {
		agentCtx = context.WithoutCancel(ctx)
	}
	ended := make(chan *lrmdv1.FenceResponse, 1)
	go func() {
		defer s.power.free.Release(1)
		ended <- s.power.run(agentCtx, call)
	}()
	select {
	case r := <-ended:
		return r, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (p power) run(ctx context.Context, call fence.Call) *lrmdv1.FenceResponse {
	if call.Action == "list" {
		hosts, r := p.Devices.Hosts(ctx, call)
		return wire.FromFencing(r, hosts)
	}
	return wire.FromFencing(p.Devices.Call(ctx, call), nil)
}

// Reset reboots the machine.
func (s *service) Reset(context.Context, *lrmdv1.ResetRequest) (*lrmdv1.ResetResponse, error) {
	return &lrmdv1.ResetResponse{}, s.power.Reset()
}

// isLate reports whether a request has been canceled or has missed its deadline. A late request must not feed the
// watchdog, because that would postpone a reset that the other nodes are waiting for. Checking ctx is not enough. gRPC
// starts the server-side timeout only when the server reads the request, so ctx does not reflect an earlier delay.
func isLate(ctx context.Context, deadline *durationpb.Duration) bool {
	return ctx.Err() != nil || deadline != nil && clock.Boottime().Now() > deadline.AsDuration()
}

// Feed feeds the watchdog, unless the request has been canceled or has missed its deadline. A request to disarm
// the watchdog is executed even then.
func (s *service) Feed(ctx context.Context, req *lrmdv1.FeedRequest) (*lrmdv1.FeedResponse, error) {
	timeout := req.GetTimeout().AsDuration()
	if timeout != 0 && isLate(ctx, req.GetDeadline()) {
		return nil, fmt.Errorf("feed the watchdog: %w", context.DeadlineExceeded)
	}
	name, err := s.power.Feed(timeout)
	return &lrmdv1.FeedResponse{Name: name}, err
}

// Vouch passes the controller's report on the node's health to the SBD disk watcher.
//
// A report that has missed its deadline is refused, because the node might have left the cluster after the report was
// sent. However, a late report is still passed on if it says that the node has left the cluster. The report's Sound
// field is then set to false.
func (s *service) Vouch(ctx context.Context, req *lrmdv1.VouchRequest) (*lrmdv1.VouchResponse, error) {
	if s.power.Vouch == nil {
		return &lrmdv1.VouchResponse{}, nil
	}
	late := isLate(ctx, req.GetDeadline())
	if late && !req.GetLeft() {
		return nil, fmt.Errorf("cannot report the node's health: %w", context.DeadlineExceeded)
	}
	watcher, err := s.power.Vouch(lrmd.Standing{
		Sound: req.GetSound() && !late, Left: req.GetLeft(), Slot: req.GetSlot(),
		Detached: req.GetDetached(),
	})
	return &lrmdv1.VouchResponse{Watcher: watcher}, err
}
