// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/clock"
)

// These constants control batching. Most of the cost of a small change is the fixed overhead
// of waking up the watchers, the disk and the ring. Under heavy load, changes are therefore
// delayed briefly so that they can share that overhead. An isolated change is handled
// immediately.
const (
	paceBurst = 32                    // loop iterations allowed in a burst
	paceStep  = 10 * time.Millisecond // minimum interval between a watcher's iterations after a burst
	diskStep  = 30 * time.Millisecond // minimum interval between disk syncs, unless a reply depends on the sync
	// If at least batchThreshold writes are in flight, the sender waits up to maxBatchDelay
	// for more messages so that it can batch them. After a pause of burstTimeout without
	// messages, the next message is sent at once.
	batchThreshold = 6
	burstTimeout   = 50 * time.Millisecond
	maxBatchDelay  = 5 * time.Millisecond
)

// A rateLimiter limits how often a goroutine's loop iterates. The zero value is ready to
// use.
type rateLimiter struct {
	// The due field is the time at which the loop would have finished all of its iterations so far, if it had waited
	// the minimum interval for each one.
	due time.Duration
}

// reserve records one loop iteration and returns how long the caller should wait before running that iteration. In
// a burst, the first paceBurst iterations run without waiting. The argument step is the minimum interval between
// further iterations.
func (p *rateLimiter) reserve(now, step time.Duration) time.Duration {
	p.due = min(max(p.due, now), now+paceBurst*step) + step
	return max(0, p.due-now-paceBurst*step)
}

// sleepOrWake sleeps for d. It returns early if the wake-up channel delivers a value or ctx is
// done.
func sleepOrWake(ctx context.Context, clk clock.Clock, d time.Duration, sooner <-chan struct{}) {
	if d == 0 {
		return
	}
	select {
	case <-sooner:
		return
	default:
	}
	expired, t := after(clk, d)
	defer t.Stop()
	select {
	case <-expired:
	case <-sooner:
	case <-ctx.Done():
	}
}

// The after function returns a channel that is closed once d has passed. It is cheaper than
// [clock.Clock.NewTimer], which wakes additional threads both when the timer is set and when a
// goroutine waits for it.
func after(clk clock.Clock, d time.Duration) (<-chan struct{}, clock.Timer) {
	expired := make(chan struct{})
	return expired, clk.AfterFunc(d, func() { close(expired) })
}
