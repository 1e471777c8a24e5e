// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
)

// A steppedClock is a clock that a test advances manually. Its timers never fire, but the clock records when the
// most recently started timer is due. Package synctest cannot be used instead, because its fake time does not
// advance while a goroutine waits for a mutex.
type steppedClock struct {
	clock.Clock
	mu       sync.Mutex
	now, due time.Duration
	reads    chan struct{} // receives a value for each reading of the clock
}

func (c *steppedClock) Now() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads <- struct{}{}
	return c.now
}

func (c *steppedClock) AfterFunc(d time.Duration, _ func()) clock.Timer {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.due = c.now + d
	return c.Clock.AfterFunc(time.Hour, func() {})
}

func (c *steppedClock) advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now += d
}

// This test checks that a slow watchdog driver does not postpone the reset. The controller sends two requests to feed
// the watchdog, and the second arrives while the first is blocked in the driver. The other nodes assume that the
// watchdog timeout begins when the controller sends a request. Waiting for the driver therefore must not move the
// deadline of either request.
func TestSlowDriverDoesNotPostponeReset(t *testing.T) {
	const timeout = 10 * time.Second
	for delay, wantFeeds := range map[time.Duration]int{500 * time.Millisecond: 2, 4 * time.Second: 1} {
		t.Run(fmt.Sprint(delay), func(t *testing.T) {
			c := &steppedClock{Clock: clock.Runtime(), reads: make(chan struct{}, 100)}
			g := &Guard{Paths: paths.Tree{Root: t.TempDir()}, Clock: c, Log: slog.New(slog.DiscardHandler)}
			g.End = func(sbd.Message) error { return nil }
			var second sync.WaitGroup
			feeds := 0
			g.Watchdog = func(time.Duration) (string, error) {
				if feeds++; feeds == 1 {
					for len(c.reads) > 0 {
						<-c.reads
					}
					second.Go(func() { g.Feed(timeout) })
					select {
					case <-c.reads:
					case <-time.After(time.Minute):
						t.Error("the second request has not noted its time of arrival")
					}
				}
				c.advance(delay)
				return "fake", nil
			}
			g.Feed(timeout)
			second.Wait()
			if c.due != timeout+deviceHeadStart || feeds != wantFeeds {
				t.Errorf("the reset is due at %v after %d feeds, want %v after %d", c.due, feeds, timeout+deviceHeadStart, wantFeeds)
			}
		})
	}
}
