// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
)

// A slowStore takes a fixed time for each write.
type slowStore struct {
	cib.Store
	takes time.Duration
	done  atomic.Int32
}

func (s *slowStore) Do(ctx context.Context, _ cib.Request) (cib.Result, error) {
	select {
	case <-time.NewTimer(s.takes).C:
		s.done.Add(1)
		return cib.Result{}, nil
	case <-ctx.Done():
		return cib.Result{}, ctx.Err()
	}
}

// An idleExecutor is a fake executor without any operation history. Its Forget method does nothing.
type idleExecutor struct{ lrmd.Executor }

func (idleExecutor) Forget(context.Context, string) error { return nil }

// This test checks that a controller waits for its queued CIB writes before it leaves the cluster. One of those
// writes might hold the result of the node's last stop operation. If that result were lost, the other nodes would
// fence the node.
func TestControllerFlushesWritesBeforeLeaving(t *testing.T) {
	for name, tc := range map[string]struct {
		takes     time.Duration
		wantDone  int32
		wantAfter time.Duration
	}{
		"slow CIB": {takes: time.Second, wantDone: 2, wantAfter: 2 * time.Second},
		"hung CIB": {takes: time.Hour, wantDone: 0, wantAfter: stopTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := &slowStore{takes: tc.takes}
				e := New(Config{
					Core:  view.DefaultConfig(1, "node1", func() string { return "id" }),
					Store: store,
					Exec:  idleExecutor{},
					Clock: clock.Runtime(),
					Log:   slog.New(slog.DiscardHandler),
				})
				e.wg.Go(func() { e.runWriter(e.ctx) })
				e.wg.Go(func() { e.runSender(e.ctx) })
				began := time.Now()
				e.executeAction(step.Write{Token: 1, Req: cib.Request{Op: cib.OpModify, Section: "status"}})
				e.executeAction(step.Write{Token: 2, Req: cib.Request{Op: cib.OpModify, Section: "status"}})
				e.executeAction(step.LeaveGroup{Why: "test"})
				<-e.ctx.Done()
				done, after := store.done.Load(), time.Since(began)
				if done != tc.wantDone || after != tc.wantAfter {
					t.Errorf("left after %v and %d writes, want %v and %d", after, done, tc.wantAfter, tc.wantDone)
				}
				e.wg.Wait()
			})
		})
	}
}
