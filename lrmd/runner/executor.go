// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// Execute implements [lrmd.Executor].
func (e *Executor) Execute(ctx context.Context, op lrmd.Op) (int, error) {
	var call int
	var err error
	derr := e.runInLoop(ctx, func() {
		err = e.submit(e.core.Needs(op), func() (out []queue.Output, err error) {
			call, out, err = e.core.Submit(e.cfg.Clock.Now(), op)
			return out, err
		})
	})
	if derr != nil {
		return 0, derr
	}
	return call, err
}

// Cancel implements [lrmd.Executor].
func (e *Executor) Cancel(ctx context.Context, resource, action string, interval time.Duration) (bool, error) {
	var known bool
	err := e.runInLoop(ctx, func() {
		var out []queue.Output
		known, out = e.core.Cancel(e.cfg.Clock.Now(), queue.Key{Resource: resource, Action: action, Interval: interval})
		e.apply(out)
	})
	return known, err
}

// Forget implements [lrmd.Executor].
func (e *Executor) Forget(ctx context.Context, resource string) error {
	var refusal error
	err := e.runInLoop(ctx, func() {
		if refusal = e.core.CheckForget(resource); refusal == nil {
			e.apply(e.core.Forget(e.cfg.Clock.Now(), resource))
			e.metrics.resources.forget(resource)
		}
	})
	if err != nil {
		return err
	}
	return refusal
}

// Watch implements [lrmd.Executor].
func (e *Executor) Watch(ctx context.Context) (lrmd.Watch, error) {
	w, err := e.subscribe(ctx, &watch{e: e, events: make(chan lrmd.Event, maxResults)})
	if err != nil {
		return nil, err
	}
	return lrmd.OnlyResults(w), nil
}

// WatchHolds implements [lrmd.Executor].
func (e *Executor) WatchHolds(ctx context.Context) (lrmd.HoldWatch, error) {
	const eventsPerResult = 3 // an operation can add holds when it is accepted, and change them when it ends
	return e.subscribe(ctx, &watch{e: e, events: make(chan lrmd.Event, eventsPerResult*maxResults), wantsHolds: true})
}

func (e *Executor) subscribe(ctx context.Context, w *watch) (lrmd.HoldWatch, error) {
	err := e.runInLoop(ctx, func() {
		w.snap = e.core.Snapshot()
		w.snap.Boot = e.boot
		e.watches[w] = struct{}{}
	})
	if err != nil {
		return nil, err
	}
	return w, nil
}

// Metadata implements [lrmd.Executor].
func (e *Executor) Metadata(ctx context.Context, a lrmd.Agent) (string, error) {
	return e.cfg.Classes.Metadata(ctx, a)
}

// Agents implements [lrmd.Executor].
func (e *Executor) Agents(ctx context.Context, class, provider string) ([]string, error) {
	return e.cfg.Classes.Agents(ctx, class, provider)
}

// Providers implements [lrmd.Executor].
func (e *Executor) Providers(ctx context.Context, typ string) ([]string, error) {
	return e.cfg.Classes.Providers(ctx, typ)
}

// Classes implements [lrmd.Executor].
func (e *Executor) Classes(ctx context.Context) ([]string, error) {
	return e.cfg.Classes.Names(ctx), nil
}

// Healthy returns an error if the event loop does not respond.
func (e *Executor) Healthy(ctx context.Context) error { return e.runInLoop(ctx, func() {}) }

// Close stops the executor. Running operations get the configured grace period and are then reported as lost.
// Their agents are killed, unless the operation is a stop, promotion or demotion. The next executor starts without
// any operation history.
func (e *Executor) Close() error {
	e.once.Do(func() { close(e.quit) })
	<-e.done
	e.runs.Wait()
	return nil
}
