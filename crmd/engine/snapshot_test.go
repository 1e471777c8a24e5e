// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
)

// A slowSnapshotExecutor accepts operations at once, but delays its snapshot. The snapshot is empty.
type slowSnapshotExecutor struct {
	lrmd.Executor
	arrives chan struct{}
}

func (slowSnapshotExecutor) Execute(context.Context, lrmd.Op) (int, error) { return 1, nil }

func (x slowSnapshotExecutor) WatchHolds(context.Context) (lrmd.HoldWatch, error) {
	<-x.arrives
	return emptyWatch{}, nil
}

type emptyWatch struct{}

func (emptyWatch) Snapshot() lrmd.Snapshot                  { return lrmd.Snapshot{Boot: "2"} }
func (emptyWatch) Next(context.Context) (lrmd.Event, error) { return lrmd.Event{}, lrmd.ErrClosed }
func (emptyWatch) Close() error                             { return nil }

// This test checks the order of events when an executor takes a snapshot and then accepts an operation. The state
// machine must get the snapshot first. If the snapshot came second, the state machine would notice that the
// accepted operation is missing from the snapshot, and would consider the operation lost.
func TestExecutorSnapshotArrivesBeforeLaterReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := slowSnapshotExecutor{arrives: make(chan struct{})}
		e := New(Config{
			Core: view.DefaultConfig(1, "node1", func() string { return "id" }), Exec: x,
			Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
		})
		go e.watchExecutor(t.Context())
		synctest.Wait()
		e.executeAction(step.Execute{Token: 1, Op: lrmd.Op{Resource: "vm", Action: "migrate_to"}})
		synctest.Wait()
		close(x.arrives)
		if _, ok := (<-e.events)().(step.LRMSnapshot); !ok {
			t.Error("the operation counts as accepted before a snapshot that lacks it")
		}
	})
}

func (slowSnapshotExecutor) Forget(context.Context, string) error { return nil }

// This test checks the order of events when an executor takes a snapshot and then completes a resource refresh.
// The state machine must get the snapshot first. If the snapshot came second, the state machine would rebuild its
// history from outdated data. Monitors that the refresh had canceled would then appear to be running, and would
// never be restarted.
func TestExecutorSnapshotArrivesBeforeTheResultOfALaterRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := slowSnapshotExecutor{arrives: make(chan struct{})}
		e := New(Config{
			Core: view.DefaultConfig(1, "node1", func() string { return "id" }), Exec: x,
			Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
		})
		go e.watchExecutor(t.Context())
		synctest.Wait()
		e.executeAction(step.ForgetRsc{Token: 1, Resource: "vm"})
		synctest.Wait()
		close(x.arrives)
		if _, ok := (<-e.events)().(step.LRMSnapshot); !ok {
			t.Error("the history counts as erased before a snapshot that restores it")
		}
	})
}
