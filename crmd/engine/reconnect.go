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

// awaitMessaging sleeps before the given attempt to reach the messaging daemon. It returns false if
// ctx is done first.
//
// An exponential backoff would notice the daemon's return late, by as much as the absence itself.
// That time counts against the deadline after which a node without fencing stops its resources.
func (e *Engine) awaitMessaging(ctx context.Context, attempt int) bool {
	if attempt < messagingPolls {
		return e.sleep(ctx, messagingPoll)
	}
	return e.sleepBackoff(ctx, attempt-messagingPolls)
}
