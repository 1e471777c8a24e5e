// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/clock"
)

// Most of what a small change costs is waking those who handle it: a watching process,
// the disk, the ring. So what comes alone is handled at once, and in a flood things
// wait a moment for each other.
const (
	paceBurst = 32                    // turns that may follow each other without a pause
	paceStep  = 10 * time.Millisecond // between turns after that
	// From this many writes in flight on, as many go to the ring together, or those that
	// come within lingerFor. A pause of floodLasts ends that.
	lingerFrom = 6
	floodLasts = 50 * time.Millisecond
	lingerFor  = 5 * time.Millisecond
)

// A pace spaces out the turns of one goroutine. The zero value is ready.
type pace struct {
	due time.Duration // when the turns so far would be over, one each paceStep
}

// turn counts a turn and returns how long it is to wait.
func (p *pace) turn(now time.Duration) time.Duration {
	p.due = min(max(p.due, now), now+paceBurst*paceStep) + paceStep
	return max(0, p.due-now-paceBurst*paceStep)
}

// rest waits for a time, unless sooner has something or the context ends.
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
