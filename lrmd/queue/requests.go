// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import "github.com/quorate/quorate/lrmd"

// maxEnded limits how many finished requests are remembered. Only recent requests matter,
// because a retry arrives within the few seconds that it takes to reconnect.
const maxEnded = 4096

// A request identifies one Execute call from the controller. It consists of the transition key and the operation's
// [Key]. The transition key alone is not enough, because it might not be unique.
type request struct {
	key      Key
	userData string
}

// requestTracker maps each request to its call ID, so that a request that is retried
// after a broken connection runs only once. Requests without a transition key are not
// tracked.
type requestTracker struct {
	calls map[request]int
	ended []request // oldest first; at most max entries
	max   int
}

func newRequestTracker(limit int) requestTracker {
	return requestTracker{calls: map[request]int{}, max: limit}
}

func requestOf(op lrmd.Op) request { return request{key: KeyOf(op), userData: op.UserData} }

// callID returns the call ID that was assigned to a request.
func (r *requestTracker) callID(op lrmd.Op) (int, bool) {
	call, ok := r.calls[requestOf(op)]
	return call, ok
}

// accept records the call ID of a new operation.
func (r *requestTracker) accept(op lrmd.Op, call int) {
	if op.UserData != "" {
		r.calls[requestOf(op)] = call
	}
}

// markFinished marks a request as finished. The oldest finished requests are dropped
// when there are too many.
func (r *requestTracker) markFinished(op lrmd.Op) {
	q := requestOf(op)
	if _, ok := r.calls[q]; !ok {
		return
	}
	if len(r.ended) == r.max {
		delete(r.calls, r.ended[0])
		r.ended = r.ended[1:]
	}
	r.ended = append(r.ended, q)
}
