// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"fmt"
	"log/slog"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/internal/ipc"
	transitionv1 "github.com/quorate/quorate/proto/transition/v1"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/server/wire"
)

// Methods returns the access level that each method requires. Running a graph requires admin
// access, because only the controller should do it.
func Methods() ipc.MethodTable {
	return ipc.MethodTable{transitionv1.Engine_Run_FullMethodName: ipc.AccessAdmin}
}

// New returns a gRPC server for the engine.
func New(e transition.Engine, log *slog.Logger) *ipc.Server {
	s := ipc.NewServer(Methods(), wire.Errors(), log)
	transitionv1.RegisterEngineServer(s, &service{e: e})
	return s
}

type service struct {
	transitionv1.UnimplementedEngineServer
	e transition.Engine
}

type stream = grpc.BidiStreamingServer[transitionv1.RunRequest, transitionv1.RunResponse]

// Run serves the stream of one transition. This goroutine sends the engine's outputs, and
// another goroutine receives the caller's requests.
func (s *service) Run(st stream) error {
	first, err := st.Recv()
	if err != nil {
		return err
	}
	begin := first.GetBegin()
	if begin == nil {
		return fmt.Errorf("%w: the first message of a run must be Begin", transition.ErrInvalid)
	}
	g, err := graph.Parse(begin.GetGraph())
	if err != nil {
		return fmt.Errorf("%w: %w", transition.ErrInvalid, err)
	}
	ctx, cancel := context.WithCancel(st.Context())
	defer cancel()
	run, err := s.e.Begin(ctx, g, wire.ToOptions(begin))
	if err != nil {
		return err
	}
	if err := st.Send(&transitionv1.RunResponse{Kind: &transitionv1.RunResponse_Begun{Begun: true}}); err != nil {
		return err
	}
	go forwardRequests(ctx, cancel, st, run)
	for {
		step, err := run.Next(ctx)
		if err != nil {
			return err
		}
		done, err := send(st, step)
		if done || err != nil {
			return err
		}
	}
}

func send(st stream, step transition.Step) (done bool, err error) {
	resp := &transitionv1.RunResponse{}
	switch x := step.(type) {
	case *transition.Fire:
		resp.Kind = &transitionv1.RunResponse_Fire{Fire: int32(x.Action.ID)} //nolint:gosec // action IDs fit in 32 bits
	case *transition.Timeout:
		resp.Kind = &transitionv1.RunResponse_Timeout{
			Timeout: int32(x.Action.ID),
		} //nolint:gosec // action IDs fit in 32 bits
	case *transition.Done:
		resp.Kind = &transitionv1.RunResponse_Done{Done: wire.FromDone(x)}
		done = true
	}
	return done, st.Send(resp)
}

// forwardRequests forwards the caller's confirmations and abort requests to the engine. If the caller disconnects,
// forwardRequests aborts the transition, because nobody would execute further actions.
func forwardRequests(ctx context.Context, cancel context.CancelFunc, st stream, run transition.Run) {
	defer cancel()
	for {
		req, err := st.Recv()
		if err != nil {
			_ = run.Abort(ctx, transition.Abort{
				Priority: transition.Infinity, Follow: transition.FollowWait, Why: "the controller disconnected",
			})
			return
		}
		switch k := req.GetKind().(type) {
		case *transitionv1.RunRequest_Confirm:
			err = run.Confirm(ctx, wire.ToConfirm(k.Confirm))
		case *transitionv1.RunRequest_Abort:
			err = run.Abort(ctx, wire.ToAbort(k.Abort))
		default:
			err = fmt.Errorf("%w: only Confirm and Abort messages may follow Begin", transition.ErrInvalid)
		}
		if err != nil {
			return
		}
	}
}
