// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"
)

// The controller polls for a restarting messaging daemon at a fixed, short interval at first.
const (
	messagingPoll  = 25 * time.Millisecond
	messagingPolls = 200
)

// awaitMessaging sleeps before the given attempt to reach the messaging daemon. It returns false if ctx is done first.
//
// The first attempts use a short, fixed interval. With exponential backoff, it could take twice the length of an outage
// to reconnect. That matters if fencing is disabled, because the node stops its resources unless it reconnects quickly.
func (e *Engine) awaitMessaging(ctx context.Context, attempt int) bool {
	if attempt < messagingPolls {
		return e.sleep(ctx, messagingPoll)
	}
	return e.sleepBackoff(ctx, attempt-messagingPolls)
}

// awaitExecutor sleeps before the given attempt to reach the local executor. It returns false if ctx is done first.
//
// The backoff grows to only 200 ms. An outage counts until the controller has reconnected, so a longer delay could get
// the node fenced although its executor was back in time.
func (e *Engine) awaitExecutor(ctx context.Context, attempt int) bool {
	const doublings = 2
	return e.sleepBackoff(ctx, min(attempt, doublings))
}
