// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/lrmd"
)

// An emptyExecutor has no agents. If the channel gate is not nil, each lookup waits until it is closed.
type emptyExecutor struct {
	lrmd.Executor
	gate    chan struct{}
	lookups atomic.Int64
}

func (*emptyExecutor) Agents(context.Context, string, string) ([]string, error) { return nil, nil }

func (e *emptyExecutor) Metadata(context.Context, lrmd.Agent) (string, error) {
	e.lookups.Add(1)
	if e.gate != nil {
		<-e.gate
	}
	return "", lrmd.ErrNoAgent
}

func newSingleKeeper(t *testing.T, executor lrmd.Executor) *Keeper {
	return New(Config{
		Bus: cibtest.NewNet().Bus(1, "node1"), Store: store{}, Paths: paths.Tree{Root: t.TempDir()}, Executor: executor,
		Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
	})
}

func TestMissingAgentsAreHiddenFromUsersWhoCannotReadTheResources(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newSingleKeeper(t, &emptyExecutor{})
		go k.Run(t.Context())
		synctest.Wait()
		for user, want := range map[string][]string{"root": {"stonith:fence_x"}, "reader": {"stonith:fence_x"}, "unlisted": nil} {
			reports, err := k.As(acl.User{Name: user}).Machines(t.Context())
			if err != nil || len(reports) != 1 || len(reports[0].Disks) == 0 || !slices.Equal(reports[0].MissingAgents, want) {
				t.Errorf("%s: got %+v and the error %v, want the missing agents %q", user, reports, err, want)
			}
		}
	})
}

func TestStuckInspectionIsReportedAndDoesNotBlockOtherRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		executor := &emptyExecutor{gate: make(chan struct{})}
		k := newSingleKeeper(t, executor)
		go k.Run(t.Context())
		synctest.Wait()
		r := k.As(acl.User{})
		failed := 0
		const requests = 5 * maxConcurrent
		for range requests {
			if reports, _ := r.Machines(t.Context()); len(reports) == 1 && reports[0].Failure != "" {
				failed++
			}
		}
		if lookups := executor.lookups.Load(); failed != requests || lookups != 1 {
			t.Errorf("%d of %d requests reported a failure, and %d inspections were started", failed, requests, lookups)
		}
		if _, _, err := r.Inputs(t.Context()); err != nil {
			t.Errorf("listing the inputs: %v", err)
		}
		close(executor.gate)
		synctest.Wait()
		if reports, err := r.Machines(t.Context()); len(reports) != 1 || reports[0].Failure != "" {
			t.Errorf("after the recovery: got %+v and the error %v", reports, err)
		}
	})
}

// The controller waits for its Keeper before it exits, and it must exit in order to be restarted.
func TestInspectionOfHungFileSystemDoesNotDelayExit(t *testing.T) {
	k := newSingleKeeper(t, nil)
	hung, awaitAttempt := testkit.HungProgram(t)
	link := k.cfg.Paths.Abs("/etc/quorate/console/cert.pem")
	if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o700), os.Symlink(hung, link)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var wg sync.WaitGroup
	wg.Go(func() { k.Run(ctx) })
	wg.Go(func() {
		for ctx.Err() == nil { // The request fails until the Keeper has joined its group.
			_, _ = k.As(acl.User{}).Machines(ctx)
		}
	})
	awaitAttempt()
	began := time.Now()
	cancel()
	wg.Wait()
	if took := time.Since(began); took > 4*askTimeout {
		t.Errorf("Run returned after %v", took)
	}
}
