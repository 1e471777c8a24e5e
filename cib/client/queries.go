// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"sync"

	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// streamAfter is how many queries are calls of their own before a stream is worth it. A
// tool asks once or twice. It also spaces out the attempts where a stream has failed.
const streamAfter = 16

// queries is the stream of a client that asks often. A query changes nothing, so that one
// which the stream does not answer is simply asked again by a call.
type queries struct {
	life  context.Context //nolint:containedctx // of the client, which a stream must not outlast
	close context.CancelFunc

	mu     sync.Mutex                // held for a whole query
	calls  int                       // guarded by mu; since a stream was last begun
	stream cibv1.Store_QueriesClient // guarded by mu
	end    context.CancelFunc        // guarded by mu
}

func newQueries() *queries {
	life, end := context.WithCancel(context.Background())
	return &queries{life: life, close: end}
}

// ask returns the answer to a query, or nil where a call has to get it.
func (q *queries) ask(ctx context.Context, api cibv1.StoreClient, query *cibv1.DoRequest) *cibv1.DoResponse {
	if ctx.Err() != nil || q.life.Err() != nil || !q.mu.TryLock() {
		return nil
	}
	defer q.mu.Unlock()
	if q.stream == nil && !q.begin(ctx, api) {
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

// begin reports whether there is a stream now.
func (q *queries) begin(ctx context.Context, api cibv1.StoreClient) bool {
	if q.calls++; q.calls <= streamAfter {
		return false
	}
	q.calls = 0
	life, end := context.WithCancel(q.life)
	defer context.AfterFunc(ctx, end)()
	stream, err := api.Queries(life)
	if err != nil {
		end()
		return false
	}
	q.stream, q.end = stream, end
	return true
}
