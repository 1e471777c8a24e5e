// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"errors"
	"io"

	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// Writes executes the requests of a stream in order. It keeps receiving while a write waits, because only a failed
// receive shows that the client of a direct stream has gone, and the write must then be withdrawn.
func (s *service) Writes(stream cibv1.Writer_WritesServer) error {
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	requests := make(chan *cibv1.WritesRequest)
	go func() {
		defer close(requests)
		if err := receiveWrites(ctx, stream, requests); err != nil {
			cancel(err)
		}
	}()
	for in := range requests {
		answer, err := s.doWithTimeout(ctx, in)
		if err != nil {
			return err
		}
		if err := stream.Send(&cibv1.WritesResponse{Answer: answer}); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// receiveWrites passes the requests of a stream to a channel. It returns nil when the client has sent its last request.
func receiveWrites(ctx context.Context, stream cibv1.Writer_WritesServer, requests chan<- *cibv1.WritesRequest) error {
	for {
		in, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		select {
		case requests <- in:
		case <-ctx.Done():
			return ctx.Err()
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
