// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"log/slog"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server/wire"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// Methods returns the access level that each method requires. A method requires administrator access if it runs
// programs as root or reveals the parameters of such programs.
func Methods() ipc.MethodTable {
	return ipc.MethodTable{
		lrmdv1.Executor_Execute_FullMethodName:   ipc.AccessAdmin,
		lrmdv1.Executor_Cancel_FullMethodName:    ipc.AccessAdmin,
		lrmdv1.Executor_Forget_FullMethodName:    ipc.AccessAdmin,
		lrmdv1.Notices_Seal_FullMethodName:       ipc.AccessAdmin,
		lrmdv1.Notices_Pin_FullMethodName:        ipc.AccessAdmin,
		lrmdv1.Notices_SetUnits_FullMethodName:   ipc.AccessAdmin,
		lrmdv1.Executor_Watch_FullMethodName:     ipc.AccessAdmin,
		lrmdv1.Executor_Fence_FullMethodName:     ipc.AccessAdmin,
		lrmdv1.Executor_Reset_FullMethodName:     ipc.AccessAdmin,
		lrmdv1.Executor_Alert_FullMethodName:     ipc.AccessAdmin,
		lrmdv1.Executor_Feed_FullMethodName:      ipc.AccessAdmin,
		lrmdv1.Executor_Vouch_FullMethodName:     ipc.AccessAdmin,
		lrmdv1.Executor_Metadata_FullMethodName:  ipc.AccessRead,
		lrmdv1.Executor_Agents_FullMethodName:    ipc.AccessRead,
		lrmdv1.Executor_Providers_FullMethodName: ipc.AccessRead,
		lrmdv1.Executor_Classes_FullMethodName:   ipc.AccessRead,
	}
}

// New returns a gRPC server for the executor and the services in p.
func New(e lrmd.Executor, p Power, log *slog.Logger) *ipc.Server {
	s := ipc.NewServer(Methods(), wire.Errors(), log)
	register(s, &service{e: e, power: newPower(p)})
	return s
}

// NewRemote returns a gRPC server for the executor of a remote node, which runs neither
// fence agents nor alert agents.
func NewRemote(e lrmd.Executor, log *slog.Logger) *ipc.Server {
	methods := Methods()
	for _, m := range []string{
		lrmdv1.Executor_Fence_FullMethodName,
		lrmdv1.Executor_Reset_FullMethodName,
		lrmdv1.Executor_Alert_FullMethodName,
		lrmdv1.Executor_Feed_FullMethodName,
		lrmdv1.Executor_Vouch_FullMethodName,
	} {
		delete(methods, m)
	}
	s := ipc.NewServer(methods, wire.Errors(), log)
	register(s, &service{e: e})
	return s
}

func register(s *ipc.Server, impl *service) {
	lrmdv1.RegisterExecutorServer(s, impl)
	lrmdv1.RegisterNoticesServer(s, impl)
}

type service struct {
	lrmdv1.UnimplementedExecutorServer
	lrmdv1.UnimplementedNoticesServer
	e     lrmd.Executor
	power power
}

func (s *service) Execute(ctx context.Context, req *lrmdv1.ExecuteRequest) (*lrmdv1.ExecuteResponse, error) {
	op := wire.ToOp(req.GetOp())
	op.Permit = wire.ToPermit(req.GetPermit())
	call, err := s.e.Execute(ctx, op)
	if err != nil {
		return nil, err
	}
	return &lrmdv1.ExecuteResponse{CallId: int64(call)}, nil
}

func (s *service) Cancel(ctx context.Context, req *lrmdv1.CancelRequest) (*lrmdv1.CancelResponse, error) {
	known, err := s.e.Cancel(ctx, req.GetResource(), req.GetAction(), req.GetInterval().AsDuration())
	if err != nil {
		return nil, err
	}
	return &lrmdv1.CancelResponse{Known: known}, nil
}

func (s *service) Forget(ctx context.Context, req *lrmdv1.ForgetRequest) (*lrmdv1.ForgetResponse, error) {
	if req.GetDisown() {
		return &lrmdv1.ForgetResponse{}, s.e.Disown(ctx, req.GetResource())
	}
	return &lrmdv1.ForgetResponse{}, s.e.Forget(ctx, req.GetResource())
}

func (s *service) Seal(ctx context.Context, req *lrmdv1.SealRequest) (*lrmdv1.SealResponse, error) {
	return &lrmdv1.SealResponse{}, s.e.Seal(ctx, req.GetTag())
}

func (s *service) Pin(ctx context.Context, req *lrmdv1.PinRequest) (*lrmdv1.PinResponse, error) {
	return &lrmdv1.PinResponse{}, s.e.Pin(ctx, wire.ToPermit(req.GetPermit()), req.GetResource(), req.GetSource())
}

func (s *service) SetUnits(ctx context.Context, req *lrmdv1.SetUnitsRequest) (*lrmdv1.SetUnitsResponse, error) {
	return &lrmdv1.SetUnitsResponse{}, s.e.SetUnits(ctx, req.GetTypes())
}

func (s *service) Watch(req *lrmdv1.WatchRequest, stream grpc.ServerStreamingServer[lrmdv1.WatchResponse]) error {
	ctx := stream.Context()
	w, err := s.e.WatchHolds(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	first := &lrmdv1.WatchResponse_Snapshot{Snapshot: wire.FromSnapshot(w.Snapshot())}
	first.Snapshot.WithHolds = req.GetWithHolds()
	if err := stream.Send(&lrmdv1.WatchResponse{Event: first}); err != nil {
		return err
	}
	for {
		ev, err := w.Next(ctx)
		switch {
		case err != nil:
		case ev.Result != nil:
			err = stream.Send(&lrmdv1.WatchResponse{Event: &lrmdv1.WatchResponse_Result{Result: wire.FromResult(*ev.Result)}})
		case req.GetWithHolds():
			err = stream.Send(&lrmdv1.WatchResponse{Event: &lrmdv1.WatchResponse_Update{Update: wire.FromUpdate(*ev.Update)}})
		}
		if err != nil {
			return err
		}
	}
}

func (s *service) Metadata(ctx context.Context, req *lrmdv1.MetadataRequest) (*lrmdv1.MetadataResponse, error) {
	text, err := s.e.Metadata(ctx, wire.ToAgent(req.GetAgent()))
	if err != nil {
		return nil, err
	}
	return &lrmdv1.MetadataResponse{Xml: metadata.ToUTF8(text)}, nil // A protobuf string must be valid UTF-8.
}

func (s *service) Agents(ctx context.Context, req *lrmdv1.AgentsRequest) (*lrmdv1.NamesResponse, error) {
	return names(s.e.Agents(ctx, req.GetClass(), req.GetProvider()))
}

func (s *service) Providers(ctx context.Context, req *lrmdv1.ProvidersRequest) (*lrmdv1.NamesResponse, error) {
	return names(s.e.Providers(ctx, req.GetType()))
}

func (s *service) Classes(ctx context.Context, _ *lrmdv1.ClassesRequest) (*lrmdv1.NamesResponse, error) {
	return names(s.e.Classes(ctx))
}

func names(list []string, err error) (*lrmdv1.NamesResponse, error) {
	if err != nil {
		return nil, err
	}
	return &lrmdv1.NamesResponse{Names: list}, nil
}
