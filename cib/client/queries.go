// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"sync"

	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// queriesBeforeStream is the number of queries that a client sends as individual calls before
// opening a stream. Most tools send only one or two queries and never need a stream. The
// count starts again if the stream fails.
const queriesBeforeStream = 16

// queryStream sends the queries of a busy client over one stream. A query has no side
// effects, so if the stream fails, the query is simply repeated as an ordinary call.
type queryStream struct {
	lifetime context.Context //nolint:containedctx // ends when the client is closed
	close    context.CancelFunc

	mu     sync.Mutex                // held for the duration of a query
	calls  int                       // guarded by mu; queries since a stream was last opened
	stream cibv1.Store_QueriesClient // guarded by mu
	end    context.CancelFunc        // guarded by mu
}

func newQueryStream() *queryStream {
	lifetime, end := context.WithCancel(context.Background())
	return &queryStream{lifetime: lifetime, close: end}
}

// send sends a query over the stream. It returns nil if the caller must use an ordinary call
// instead.
func (q *queryStream) send(ctx context.Context, api cibv1.StoreClient, query *cibv1.DoRequest) *cibv1.DoResponse {
	if ctx.Err() != nil || q.lifetime.Err() != nil || !q.mu.TryLock() {
		return nil
	}
	defer q.mu.Unlock()
	if q.stream == nil && !q.maybeOpen(ctx, api) {
		return nil
	}
	defer context.AfterFunc(ctx, q.end)()
	if q.stream.Send(&cibv1.QueriesRequest{Query: query}) == nil {
		if resp, err := q.stream.Recv(); err == nil {
			return resp.GetAnswer()
		}
	}
	q.end()
	q.stream = nil
	return nil
}

// maybeOpen opens a stream once enough queries have been made, and reports whether it did.
func (q *queryStream) maybeOpen(ctx context.Context, api cibv1.StoreClient) bool {
	q.calls++
	if q.calls <= queriesBeforeStream {
		return false
	}
	q.calls = 0
	lifetime, end := context.WithCancel(q.lifetime)
	defer context.AfterFunc(ctx, end)()
	stream, err := api.Queries(lifetime)
	if err != nil {
		end()
		return false
	}
	q.stream, q.end = stream, end
	return true
}
