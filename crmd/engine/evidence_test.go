// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

// A lingeringListener is a fake fence agent that takes some time to end after its query has been stopped.
type lingeringListener struct {
	Fencer
	witness
	lingers time.Duration
	fenced  chan time.Duration // receives the timeout of each fencing
}

func (l lingeringListener) AwaitDump(ctx context.Context, _ fencing.Device, _ string, _ time.Duration) error {
	<-ctx.Done()
	<-time.After(l.lingers)
	return ctx.Err()
}

func (l lingeringListener) Fence(_ context.Context, _ fencing.Device, _, _ string, timeout time.Duration) error {
	l.fenced <- timeout
	return nil
}

func TestFencingStopsQueriesAndWaitsBrieflyForThem(t *testing.T) {
	for lingers, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: queryStopTimeout} {
		synctest.Test(t, func(t *testing.T) {
			agent := lingeringListener{lingers: lingers, fenced: make(chan time.Duration)}
			e := New(Config{Core: view.DefaultConfig(1, "node1", func() string { return "id" }), Fencer: agent, Clock: clock.Runtime()})
			defer e.wg.Wait()
			began := time.Now()
			e.executeInquiry(step.AskEvidence{Token: 1, Source: messaging.EvidenceCrashDump})
			e.executeAction(step.RunFence{Run: step.FenceRun{Timeout: time.Minute}})
			if timeout := <-agent.fenced; time.Since(began) != want || timeout != time.Minute-want {
				t.Errorf("the fencing began after %v with the timeout %v, want a wait of %v", time.Since(began), timeout, want)
			}
		})
	}
}
