// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"sync"

	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// callsBeforeStream is the number of queries after which a client switches from single calls to a stream. Most tools
// send only one or two queries, and never need a stream. The count starts again if the stream fails.
const callsBeforeStream = 16

// A queryStream carries the queries of a busy client, one at a time.
type queryStream struct {
	api      cibv1.StoreClient
	lifetime context.Context //nolint:containedctx // ends when the client is closed
	close    context.CancelFunc

	mu     sync.Mutex                // held for the duration of a query
	calls  int                       // guarded by mu; number of queries since a stream was last opened
	stream cibv1.Store_QueriesClient // guarded by mu
	end    context.CancelFunc        // guarded by mu; nil if no stream is open
}

func newQueryStream(api cibv1.StoreClient) *queryStream {
	lifetime, end := context.WithCancel(context.Background())
	return &queryStream{api: api, lifetime: lifetime, close: end}
}

// query sends a query over the stream. It returns nil if no stream is open, or if the stream is busy or fails. A query
// has no side effects, so the caller can then repeat it as a single call.
func (s *queryStream) query(ctx context.Context, query *cibv1.DoRequest) *cibv1.DoResponse {
	if ctx.Err() != nil || s.lifetime.Err() != nil || !s.mu.TryLock() {
		return nil
	}
	defer s.mu.Unlock()
	if s.end == nil && !s.maybeOpen(ctx) {
		return nil
	}
	stop := context.AfterFunc(ctx, s.end)
	var resp *cibv1.QueriesResponse
	err := s.stream.Send(&cibv1.QueriesRequest{Query: query})
	if err == nil {
		resp, err = s.stream.Recv()
	}
	if intact := stop(); err != nil || !intact {
		s.end()
		s.end = nil
	}
	return resp.GetAnswer()
}

// maybeOpen opens a stream once enough queries have been made, and reports whether it did.
func (s *queryStream) maybeOpen(ctx context.Context) bool {
	s.calls++
	if s.calls <= callsBeforeStream {
		return false
	}
	s.calls = 0
	lifetime, end := context.WithCancel(s.lifetime)
	defer context.AfterFunc(ctx, end)()
	stream, err := s.api.Queries(lifetime)
	if err != nil {
		end()
		return false
	}
	s.stream, s.end = stream, end
	return true
}
