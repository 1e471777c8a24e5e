// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// callsBeforeStream is the number of queries or writes after which a client switches from individual calls to a stream.
// Most tools send only one or two requests, and never need a stream. The count starts again if the stream fails.
const callsBeforeStream = 16

// errNotStreamed means that the caller must send its request as an ordinary call.
var errNotStreamed = errors.New("client: the request was not executed over a stream")

// A callStream carries the requests of a busy client, one at a time, over a stream of type S.
type callStream[S any] struct {
	open     func(context.Context) (S, error)
	lifetime context.Context //nolint:containedctx // ends when the client is closed
	close    context.CancelFunc

	mu     sync.Mutex         // held for the duration of a request
	calls  int                // guarded by mu; number of requests since a stream was last opened
	stream S                  // guarded by mu
	end    context.CancelFunc // guarded by mu; nil if no stream is open
}

func newCallStream[S any](open func(context.Context) (S, error)) *callStream[S] {
	lifetime, end := context.WithCancel(context.Background())
	return &callStream[S]{open: open, lifetime: lifetime, close: end}
}

// The use method runs one request on the stream by calling the function exchange. It closes the stream if that
// function fails or ctx ends. It returns errNotStreamed if no stream is open or the stream is busy.
func (s *callStream[S]) use(ctx context.Context, exchange func(S) (*cibv1.DoResponse, error)) (*cibv1.DoResponse, error) {
	if ctx.Err() != nil || s.lifetime.Err() != nil || !s.mu.TryLock() {
		return nil, errNotStreamed
	}
	defer s.mu.Unlock()
	if s.end == nil && !s.maybeOpen(ctx) {
		return nil, errNotStreamed
	}
	stop := context.AfterFunc(ctx, s.end)
	resp, err := exchange(s.stream)
	intact := stop()
	if err != nil || !intact {
		s.end()
		s.end = nil
	}
	return resp, err
}

// maybeOpen opens a stream once enough requests have been made, and reports whether it did.
func (s *callStream[S]) maybeOpen(ctx context.Context) bool {
	s.calls++
	if s.calls <= callsBeforeStream {
		return false
	}
	s.calls = 0
	lifetime, end := context.WithCancel(s.lifetime)
	defer context.AfterFunc(ctx, end)()
	stream, err := s.open(lifetime)
	if err != nil {
		end()
		return false
	}
	s.stream, s.end = stream, end
	return true
}

// streamQuery sends a query over the query stream. A query has no side effects, so it can be
// repeated as an ordinary call after any failure.
func (c *Client) streamQuery(ctx context.Context, query *cibv1.DoRequest) (*cibv1.DoResponse, error) {
	return c.reads.use(ctx, func(stream cibv1.Store_QueriesClient) (*cibv1.DoResponse, error) {
		if stream.Send(&cibv1.QueriesRequest{Query: query}) != nil {
			return nil, errNotStreamed
		}
		resp, err := stream.Recv()
		if err != nil {
			return nil, errNotStreamed
		}
		return resp.GetAnswer(), nil
	})
}

// openWrites opens a write stream and tests it with an empty request. A daemon that is too busy for the stream
// refuses it only after the first request, and the outcome of a real write would then be unknown.
func openWrites(ctx context.Context, api cibv1.WriterClient) (cibv1.Writer_WritesClient, error) {
	stream, err := api.Writes(ctx)
	if err != nil {
		return nil, err
	}
	if err := stream.Send(&cibv1.WritesRequest{}); err != nil {
		return nil, err
	}
	_, err = stream.Recv()
	return stream, err
}

// streamWrite sends a write request over the write stream. If it returns errNotStreamed, the caller sends the
// request again as an ordinary call. streamWrite therefore returns that error only if it is certain that the
// daemon has not executed the request.
func (c *Client) streamWrite(ctx context.Context, write *cibv1.DoRequest) (*cibv1.DoResponse, error) {
	return c.writes.use(ctx, func(stream cibv1.Writer_WritesClient) (*cibv1.DoResponse, error) {
		req := &cibv1.WritesRequest{Write: write}
		if deadline, ok := ctx.Deadline(); ok {
			req.Timeout = durationpb.New(time.Until(deadline))
		}
		if stream.Send(req) != nil {
			return nil, errNotStreamed
		}
		resp, err := stream.Recv()
		switch {
		case err == nil:
			return resp.GetAnswer(), nil
		case ctx.Err() != nil:
			err = status.FromContextError(ctx.Err()).Err()
		}
		return nil, c.errs.FromStatus(err)
	})
}
