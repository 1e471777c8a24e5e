// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"errors"
	"io"
	"log/slog"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/server/wire"
	"github.com/quorate/quorate/internal/ipc"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// Methods returns the access level that each gRPC method requires. As in Pacemaker, a member of the
// haclient group may change anything unless ACLs restrict it.
func Methods() ipc.MethodTable {
	return ipc.MethodTable{
		cibv1.Store_Do_FullMethodName:       ipc.AccessWrite,
		cibv1.Store_Queries_FullMethodName:  ipc.AccessRead,
		cibv1.Writer_Writes_FullMethodName:  ipc.AccessWrite,
		cibv1.Store_Watch_FullMethodName:    ipc.AccessRead,
		cibv1.Store_SetAttr_FullMethodName:  ipc.AccessWrite,
		cibv1.Store_SetAttrs_FullMethodName: ipc.AccessWrite,
		cibv1.Store_Attrs_FullMethodName:    ipc.AccessRead,
	}
}

// New returns a gRPC server for the store.
func New(s Store, log *slog.Logger) *ipc.Server {
	srv := ipc.NewServer(Methods(), wire.Errors(), log)
	impl := &service{s: s}
	cibv1.RegisterStoreServer(srv, impl)
	cibv1.RegisterWriterServer(srv, impl)
	return srv
}

// A Store provides a view of the CIB for each user.
type Store interface {
	As(u acl.User) cib.Store
}

type service struct {
	cibv1.UnimplementedStoreServer
	cibv1.UnimplementedWriterServer
	s Store
}

// storeFor returns a view of the CIB with the permissions of the calling user. If the caller is root or the daemon
// user, it may name another user whose permissions apply instead.
func (s *service) storeFor(ctx context.Context, named string) cib.Store {
	return s.s.As(acl.User(ipc.CallerOf(ctx, named)))
}

func (s *service) Do(ctx context.Context, in *cibv1.DoRequest) (*cibv1.DoResponse, error) {
	res, err := s.storeFor(ctx, in.GetUser()).Do(ctx, wire.ToRequest(in))
	var refused *cib.Error
	switch {
	case errors.As(err, &refused):
		return &cibv1.DoResponse{Answer: &cibv1.DoResponse_Refusal{Refusal: wire.FromError(refused)}}, nil
	case err != nil:
		return nil, err
	}
	return &cibv1.DoResponse{Answer: &cibv1.DoResponse_Result{Result: wire.FromResult(res)}}, nil
}

func (s *service) Queries(stream cibv1.Store_QueriesServer) error {
	for {
		in, err := stream.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case cib.Op(in.GetQuery().GetOp()) != cib.OpQuery:
			return status.Errorf(codes.InvalidArgument,
				"the query stream accepts only queries, not the operation %q: call the gRPC method Do instead",
				in.GetQuery().GetOp())
		}
		answer, err := s.Do(stream.Context(), in.GetQuery())
		if err != nil {
			return err
		}
		if err := stream.Send(&cibv1.QueriesResponse{Answer: answer}); err != nil {
			return err
		}
	}
}

func (s *service) Watch(in *cibv1.WatchRequest, stream grpc.ServerStreamingServer[cibv1.WatchResponse]) error {
	ctx := stream.Context()
	last := cib.Change{Version: wire.ToVersion(in.GetVersion()), Line: in.GetLine()}
	w, err := cib.WatchAfter(ctx, s.storeFor(ctx, in.GetUser()), last)
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	for {
		ch, err := w.Next(ctx)
		if err != nil {
			return err
		}
		if err := stream.Send(wire.FromChange(ch)); err != nil {
			return err
		}
	}
}

func (s *service) SetAttr(ctx context.Context, in *cibv1.SetAttrRequest) (*cibv1.SetAttrResponse, error) {
	err := s.storeFor(ctx, in.GetUser()).SetAttr(ctx, wire.ToUpdate(in))
	if refused, ok := errors.AsType[*cib.Error](err); ok {
		return &cibv1.SetAttrResponse{Refusal: wire.FromError(refused)}, nil
	}
	return &cibv1.SetAttrResponse{}, err
}

func (s *service) SetAttrs(ctx context.Context, in *cibv1.SetAttrsRequest) (*cibv1.SetAttrsResponse, error) {
	if n := len(in.GetUpdates()); n > wire.MaxUpdates {
		return nil, status.Errorf(codes.InvalidArgument, "the request has %d attribute updates, but the limit is %d", n, wire.MaxUpdates)
	}
	out := &cibv1.SetAttrsResponse{Answers: make([]*cibv1.SetAttrResponse, len(in.GetUpdates()))}
	var all errgroup.Group
	for i, up := range in.GetUpdates() {
		all.Go(func() error {
			var err error
			out.Answers[i], err = s.SetAttr(ctx, up)
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return nil, err
	}
	return out, nil
}

func (s *service) Attrs(ctx context.Context, in *cibv1.AttrsRequest) (*cibv1.AttrsResponse, error) {
	list, err := s.storeFor(ctx, in.GetUser()).Attrs(ctx, in.GetName(), in.GetNode())
	if err != nil {
		return nil, err
	}
	out := &cibv1.AttrsResponse{}
	for _, a := range list {
		out.Attrs = append(out.Attrs, &cibv1.Attr{Node: a.Node, Name: a.Name, Value: a.Value})
	}
	return out, nil
}
