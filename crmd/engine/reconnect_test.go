// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// An absentBus is a fake messaging bus that refuses all calls. The field back is the time at which the simulated
// outage ends. When the first call after that time arrives, the bus sends the current time on its channel.
type absentBus struct {
	messaging.Bus
	back   time.Time
	called chan time.Time
}

func (b *absentBus) refuse() error {
	if now := time.Now(); !now.Before(b.back) && len(b.called) == 0 {
		b.called <- now
	}
	return errors.New("connection refused")
}

func (b *absentBus) Join(context.Context, string) (messaging.Group, error) { return nil, b.refuse() }

func (b *absentBus) WatchQuorum(context.Context) (messaging.QuorumWatch, error) {
	return nil, b.refuse()
}

// The controller must reconnect as soon as the messaging daemon is back, without a long backoff. If fencing is
// disabled, a node stops its resources after about a second without that connection.
func TestFastReconnectionToMessagingDaemon(t *testing.T) {
	for name, connect := range map[string]func(*Engine, context.Context){
		"group":  (*Engine).joinGroup,
		"quorum": (*Engine).watchQuorum,
	} {
		t.Run(name, func(t *testing.T) {
			for absence := 10 * time.Millisecond; absence < 5*time.Second; absence += 190 * time.Millisecond {
				synctest.Test(t, func(t *testing.T) {
					bus := &absentBus{back: time.Now().Add(absence), called: make(chan time.Time, 1)}
					e := New(Config{
						Core:  view.DefaultConfig(1, "node1", func() string { return "id" }),
						Bus:   bus,
						Clock: clock.Runtime(),
						Log:   slog.New(slog.DiscardHandler),
					})
					go connect(e, t.Context())
					if late := (<-bus.called).Sub(bus.back); late > 50*time.Millisecond {
						t.Errorf("after an absence of %v, the controller reconnected %v late", absence, late)
					}
				})
			}
		})
	}
}

// An absentExecutor is a fake executor that refuses all calls of WatchHolds. It uses an absentBus to report the time of
// the first call after the simulated outage.
type absentExecutor struct {
	lrmd.Executor
	absence *absentBus
}

func (x absentExecutor) WatchHolds(context.Context) (lrmd.HoldWatch, error) {
	return nil, x.absence.refuse()
}

// This test checks that the controller reconnects promptly once the executor is back. The executor counts as
// unavailable until the controller has reconnected, so a late reconnection could get the node fenced even though
// the executor had restarted in time.
func TestFastReconnectionToExecutor(t *testing.T) {
	for length := 10 * time.Millisecond; length < 30*time.Second; length += 730 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			absence := &absentBus{back: time.Now().Add(length), called: make(chan time.Time, 1)}
			e := New(Config{
				Core:  view.DefaultConfig(1, "node1", func() string { return "id" }),
				Exec:  absentExecutor{absence: absence},
				Clock: clock.Runtime(),
				Log:   slog.New(slog.DiscardHandler),
			})
			go e.watchExecutor(t.Context())
			if late := (<-absence.called).Sub(absence.back); late > 250*time.Millisecond {
				t.Errorf("after an absence of %v, the controller reconnected %v late", length, late)
			}
		})
	}
}
