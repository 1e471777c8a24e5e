// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/clock"
)

// Most of the cost of a small change is in waking up the watchers, the disk and the ring. An isolated
// change is therefore handled immediately, but under heavy load changes are delayed briefly so that they
// can be batched.
const (
	paceBurst = 32                    // loop iterations allowed in a burst
	paceStep  = 10 * time.Millisecond // minimum interval between iterations after a burst
	// If at least lingerFrom writes are in flight, the sender waits for more messages so
	// that it can batch them. The wait is limited to lingerFor. After a pause of
	// floodLasts without messages, the next message is sent at once.
	lingerFrom = 6
	floodLasts = 50 * time.Millisecond
	lingerFor  = 5 * time.Millisecond
)

// A pace is a rate limiter for the iterations ("turns") of one goroutine's loop. The zero
// value is ready to use.
type pace struct {
	due time.Duration // time at which all turns so far would be over, if each lasted paceStep
}

// turn records one loop iteration and returns how long the caller should wait before
// running it.
func (p *pace) turn(now time.Duration) time.Duration {
	p.due = min(max(p.due, now), now+paceBurst*paceStep) + paceStep
	return max(0, p.due-now-paceBurst*paceStep)
}

// Function rest sleeps for d. It returns early if the given channel delivers a value
// or ctx is done.
func rest(ctx context.Context, clk clock.Clock, d time.Duration, sooner <-chan struct{}) {
	if d == 0 {
		return
	}
	select {
	case <-sooner:
		return
	default:
	}
	t := clk.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C():
	case <-sooner:
	case <-ctx.Done():
	}
}
