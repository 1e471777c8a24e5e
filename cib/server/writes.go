// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/quorate/quorate/internal/ipc"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// Writes executes the requests of a stream in order.
//
// It refuses a direct stream, whose context would not end when the client goes away. A waiting write could then not be
// withdrawn. The client package of release ad9bb27 tries such a stream, and makes single calls if it is refused.
func (s *service) Writes(stream cibv1.Writer_WritesServer) error {
	g, ok := stream.(*grpc.GenericServerStream[cibv1.WritesRequest, cibv1.WritesResponse])
	if ok && ipc.IsDirect(g.ServerStream) {
		return status.Error(codes.Unimplemented, "the write stream is served only over gRPC")
	}
	for {
		in, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		answer, err := s.doWithTimeout(stream.Context(), in)
		if err != nil {
			return err
		}
		if err := stream.Send(&cibv1.WritesResponse{Answer: answer}); err != nil {
			return err
		}
	}
}

// doWithTimeout executes one request of a stream. Each request carries its own timeout, because gRPC has only one
// deadline for the whole stream.
func (s *service) doWithTimeout(ctx context.Context, in *cibv1.WritesRequest) (*cibv1.DoResponse, error) {
	if in.GetWrite() == nil { // the client is testing the stream
		return &cibv1.DoResponse{}, nil
	}
	if timeout := in.GetTimeout(); timeout != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout.AsDuration())
		defer cancel()
	}
	return s.Do(ctx, in.GetWrite())
}
