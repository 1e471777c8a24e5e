// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server/wire"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// Power is what fences nodes, and this machine itself.
type Power struct {
	Devices Devices
	// Env is what fence agents have in their environment besides.
	Env []string
	// Reset restarts the machine at once; it returns only where that fails.
	Reset func() error
	// Feed feeds the watchdog and returns its name.
	Feed func(timeout time.Duration) (string, error)
	// Vouch takes in how the node stands, and returns what watches its SBD disks.
	Vouch func(lrmd.Standing) (string, error)
	// Alert starts an alert agent.
	Alert func(lrmd.Alert) error
}

// Devices runs fence agents; [fence.Class] is one.
type Devices interface {
	Call(ctx context.Context, call fence.Call) agents.Result
	Hosts(ctx context.Context, call fence.Call) ([]string, agents.Result)
}

// maxFencing bounds the fence agents that run at once.
const maxFencing = 256

type power struct {
	Power
	free *semaphore.Weighted
}

func newPower(p Power) power { return power{p, semaphore.NewWeighted(maxFencing)} }

// Fence runs a fence agent. An agent whose caller dies goes on until its time is
// up: killed halfway it could leave a node off that was to be rebooted.
func (s *service) Fence(ctx context.Context, req *lrmdv1.FenceRequest) (*lrmdv1.FenceResponse, error) {
	if req.GetAction() == "" {
		return &lrmdv1.FenceResponse{}, nil
	}
	call := wire.ToFenceCall(req)
	call.Env = s.power.Env
	if call.Timeout <= 0 {
		return nil, fmt.Errorf("%w: %s of device %s without a timeout", lrmd.ErrInvalid, call.Action, call.Device)
	}
	if !s.power.free.TryAcquire(1) {
		return nil, fmt.Errorf("%w: %d fence agents run", lrmd.ErrBusy, maxFencing)
	}
	ended := make(chan *lrmdv1.FenceResponse, 1)
	go func() {
		defer s.power.free.Release(1)
		ended <- s.power.run(context.WithoutCancel(ctx), call)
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

// Reset restarts the machine.
func (s *service) Reset(context.Context, *lrmdv1.ResetRequest) (*lrmdv1.ResetResponse, error) {
	return &lrmdv1.ResetResponse{}, s.power.Reset()
}

// Feed feeds the watchdog.
func (s *service) Feed(_ context.Context, req *lrmdv1.FeedRequest) (*lrmdv1.FeedResponse, error) {
	name, err := s.power.Feed(req.GetTimeout().AsDuration())
	return &lrmdv1.FeedResponse{Name: name}, err
}

// Vouch passes the controller's word on, unless that has given up on the call.
func (s *service) Vouch(ctx context.Context, req *lrmdv1.VouchRequest) (*lrmdv1.VouchResponse, error) {
	if s.power.Vouch == nil {
		return &lrmdv1.VouchResponse{}, nil
	}
	watcher, err := s.power.Vouch(lrmd.Standing{Sound: req.GetSound() && ctx.Err() == nil, Left: req.GetLeft()})
	return &lrmdv1.VouchResponse{Watcher: watcher}, err
}
