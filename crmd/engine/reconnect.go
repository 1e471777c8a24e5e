// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"
)

// While the messaging daemon is restarting, the controller's first attempts to reconnect use a short, fixed
// interval.
const (
	messagingPoll  = 25 * time.Millisecond
	messagingPolls = 200
)

// awaitMessaging sleeps before the given attempt to reach the messaging daemon. It returns false if ctx is done first.
//
// The first attempts use a short, fixed interval. With exponential backoff, reconnecting could take twice as long
// as the outage itself. A quick reconnection matters most if fencing is disabled, because a node that stays
// disconnected then stops its resources.
func (e *Engine) awaitMessaging(ctx context.Context, attempt int) bool {
	if attempt < messagingPolls {
		return e.sleep(ctx, messagingPoll)
	}
	return e.sleepBackoff(ctx, attempt-messagingPolls)
}

// awaitExecutor sleeps before the given attempt to reach the local executor. It returns false if ctx is done first.
//
// The backoff is capped at 200 ms. The executor counts as unavailable until the controller has reconnected, so a
// longer delay could get the node fenced even though the executor had restarted in time.
func (e *Engine) awaitExecutor(ctx context.Context, attempt int) bool {
	const doublings = 2
	return e.sleepBackoff(ctx, min(attempt, doublings))
}
