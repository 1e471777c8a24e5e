// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
)

// A silentRemote is a remote node that cannot be reached before the time in the field back. It then records the
// requests that arrive.
type silentRemote struct {
	lrmd.Executor
	back time.Time
	err  error // the error of a request during the outage
	mu   sync.Mutex
	got  []string // guarded by mu
}

func (r *silentRemote) take(request string) error {
	if time.Now().Before(r.back) {
		return r.err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.got = append(r.got, request)
	return nil
}

func (r *silentRemote) Execute(_ context.Context, op lrmd.Op) (int, error) {
	return 1, r.take(op.Action)
}

func (r *silentRemote) Cancel(context.Context, string, string, time.Duration) (bool, error) {
	return true, r.take("cancel")
}

func (r *silentRemote) WatchHolds(context.Context) (lrmd.HoldWatch, error) { return quietWatch{}, nil }
func (r *silentRemote) Close() error                                       { return nil }

func (r *silentRemote) Session(ctx context.Context, _ func(), use func(context.Context)) (time.Duration, error) {
	select {
	case <-time.After(time.Until(r.back)):
		use(ctx)
	case <-ctx.Done():
	}
	return 0, ctx.Err()
}

type quietWatch struct{ emptyWatch }

func (quietWatch) Next(ctx context.Context) (lrmd.Event, error) {
	<-ctx.Done()
	return lrmd.Event{}, ctx.Err()
}

// duringOutage sends requests to a remote node at the beginning of an outage. It returns the requests that arrived,
// and the events for the state machine.
func duringOutage(t *testing.T, length time.Duration, requests ...step.Action) (got []string, events []step.Event) {
	t.Helper()
	return duringOutageWith(t, ipc.ErrUnavailable, length, 0, requests...)
}

// duringOutageWith is like [duringOutage], but lets requests fail with err, and pauses for gap after each of them.
func duringOutageWith(
	t *testing.T, err error, length, gap time.Duration, requests ...step.Action,
) (got []string, events []step.Event) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		r := &silentRemote{back: time.Now().Add(length), err: err}
		e := New(Config{
			Core:    view.DefaultConfig(1, "node1", func() string { return "id" }),
			Remotes: func(string, map[string]string) (Remote, error) { return r, nil },
			Clock:   clock.Runtime(), Log: slog.New(slog.DiscardHandler),
		})
		e.executeAction(step.Attach{On: 1, Node: "far"})
		for _, x := range requests {
			e.executeAction(x)
			time.Sleep(gap)
		}
		time.Sleep(length + time.Minute)
		for len(e.events) > 0 {
			events = append(events, (<-e.events)())
		}
		e.cancel(nil)
		e.wg.Wait()
		got = r.got
	})
	return got, events
}

// The monitor's timeout lets an administrator tolerate an outage of several minutes. After any such outage, a request
// must either arrive, or be reported as unanswered before the next snapshot. The state machine withdraws unanswered
// operations only when it gets a snapshot, so the operation would otherwise stay pending until the DC times it out.
func TestUnansweredRequestIsSettledAfterALongOutage(t *testing.T) {
	for length := time.Second; length < 5*time.Minute; length += time.Second {
		got, events := duringOutage(t, length, step.Execute{On: 1, Token: 1, Op: lrmd.Op{Resource: "db", Action: "stop"}})
		if _, settled := events[len(events)-1].(step.LRMSnapshot); len(got) == 0 && !settled {
			t.Errorf("after an outage of %v, the stop never arrived, and no snapshot follows its error", length)
		}
	}
}

// A stop must not overtake the cancellation of its resource's monitor. The state machine ignores an error from that
// cancellation, so the monitor would keep running and report the stopped resource as failed.
func TestMonitorIsCanceledBeforeTheStopAfterALongOutage(t *testing.T) {
	for _, length := range []time.Duration{time.Minute, 3 * time.Minute, 4 * time.Minute} {
		got, _ := duringOutage(t, length,
			step.CancelOp{On: 1, Token: 1, Resource: "db", Action: "monitor", Interval: time.Second},
			step.Execute{On: 1, Token: 2, Op: lrmd.Op{Resource: "db", Action: "stop"}})
		if len(got) > 0 && got[0] != "cancel" {
			t.Errorf("after an outage of %v, the remote node got only %v", length, got)
		}
	}
}

// A start is canceled during an outage. It may be reported as not sent only if no attempt has had a connection. In that
// case it must not arrive, however soon the outage ends.
func TestCanceledStartIsReportedAsNotSentOnlyIfThatIsCertain(t *testing.T) {
	const gap = 20 * time.Second
	for _, tt := range []struct {
		err         error
		length      time.Duration
		wantNotSent bool
	}{
		{errors.Join(ipc.ErrUnavailable, ipc.ErrNotConnected), gap + time.Millisecond, true},
		{ipc.ErrUnavailable, 2 * gap, false},
	} {
		got, events := duringOutageWith(t, tt.err, tt.length, gap,
			step.Execute{On: 1, Token: 1, Op: lrmd.Op{Resource: "db", Action: "start"}},
			step.CancelOp{On: 1, Token: 2, Resource: "db", Action: "start"})
		isNotSent := slices.ContainsFunc(events, func(e step.Event) bool {
			answer, ok := e.(step.Accepted)
			return ok && errors.Is(answer.Err, step.ErrNotSent)
		})
		if isNotSent != tt.wantNotSent || slices.Contains(got, "start") {
			t.Errorf("after %q, the remote node got %v, and the events are %+v", tt.err, got, events)
		}
	}
}
