// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"log/slog"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/pengine"
	penginev1 "github.com/quorate/quorate/proto/pengine/v1"
)

// Methods returns the access level that each method requires. Compute requires write access because
// a CIB may contain secrets and computing a transition is expensive.
func Methods() ipc.MethodTable {
	return ipc.MethodTable{penginev1.Engine_Compute_FullMethodName: ipc.AccessWrite}
}

// Errors returns the table of sentinel errors that the server can send to a client. The client can test for these
// errors with errors.Is.
func Errors() ipc.ErrorTable {
	return ipc.ErrorTable{
		{Err: pengine.ErrBadInput, Code: codes.InvalidArgument, Reason: "BAD_INPUT"},
		{Err: pengine.ErrClosed, Code: codes.Unavailable, Reason: "CLOSED"},
	}
}

// New returns a gRPC server that passes requests to a policy engine.
func New(e pengine.Engine, log *slog.Logger) *ipc.Server {
	s := ipc.NewServer(Methods(), Errors(), log)
	penginev1.RegisterEngineServer(s, &service{e: e, administers: s.Administers})
	return s
}

type service struct {
	penginev1.UnimplementedEngineServer
	e pengine.Engine
	// administers reports whether the caller is root or the user that the daemons run as.
	administers func(ctx context.Context) bool
}

// Compute implements the gRPC method. A request from anyone other than root or the daemons' user is treated as a
// what-if run. The archive of scheduler inputs therefore contains only the inputs that the cluster itself has
// submitted.
func (s *service) Compute(ctx context.Context, req *penginev1.ComputeRequest) (*penginev1.ComputeResponse, error) {
	r, err := s.e.Compute(ctx, pengine.Request{
		CIB: req.GetCib(), Now: timeOf(req.GetNow()), Reference: req.GetReference(), Trial: !s.administers(ctx),
	})
	if err != nil {
		return nil, err
	}
	out := &penginev1.ComputeResponse{
		Graph:      r.Graph,
		InputFile:  r.InputFile,
		Actions:    int32(min(r.Actions, 1<<30)),
		Warnings:   r.Warnings,
		Errors:     r.Errors,
		FenceNodes: r.FenceNodes,
		Elapsed:    durationpb.New(r.Elapsed),
	}
	if !r.RecheckBy.IsZero() {
		out.RecheckBy = timestamppb.New(r.RecheckBy)
	}
	return out, nil
}

// timeOf converts the caller's time to the local time zone, because rules in the CIB use local
// time.
func timeOf(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Unix(0, 0)
	}
	return t.AsTime().Local() //nolint:gosmopolitan // rules use local time
}
