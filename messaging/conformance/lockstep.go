// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/clock/clocktest"
)

// lockstepTick is how far the clock of [Lab.StartInLockstep] advances at a time.
const lockstepTick = 10 * time.Millisecond

// StartInLockstep starts all nodes, and waits until they have formed one quorate ring. The nodes run until the
// test ends. The method is for tests that need a stable ring but cannot use package synctest, because they use
// real sockets.
//
// The nodes share a clock that advances only after every node has handled its pending packets and events. With a
// real clock, a busy machine could stall one node for longer than the token timeout, and the ring would split.
func (l *Lab) StartInLockstep() {
	l.t.Helper()
	shared := clocktest.NewManual(time.Now())
	l.clock = shared
	l.StartAll()
	nodes := slices.Collect(maps.Values(l.Nodes))
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(lockstepTick)
		defer tick.Stop()
		for ctx.Err() == nil {
			<-tick.C
			l.Hub.Flush()
			for _, n := range nodes {
				_ = n.Healthy(ctx) // An error means that the node or the test has ended.
			}
			shared.Advance(lockstepTick)
		}
	})
	l.t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	l.t.Cleanup(l.StopAll)
	l.AwaitWhole()
}
