// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

const (
	// queryStopTimeout limits how long a fencing waits for the queries that it has stopped.
	queryStopTimeout = 2 * time.Second
	reportTimeout    = 5 * time.Second
)

// A witness is a [Fencer] that can find out whether a node is gone.
type witness interface {
	IsOff(ctx context.Context, d fencing.Device, target string, timeout time.Duration) (bool, error)
	AwaitDump(ctx context.Context, d fencing.Device, target string, timeout time.Duration) error
}

var _ witness = (*fencer.Fencer)(nil)

// An evidenceQuery is a running [step.AskEvidence].
type evidenceQuery struct {
	stop  context.CancelFunc
	ended chan struct{}
}

// watchSilence delivers each list of silent members to the state machine.
func (e *Engine) watchSilence(ctx context.Context) {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		if w, err := e.cfg.Detector.WatchSilence(ctx); err == nil {
			var last []messaging.Silence
			for list, err := w.Next(ctx); err == nil; list, err = w.Next(ctx) {
				attempt, last = 0, list
				e.post(step.Silences{Members: list})
			}
			_ = w.Close()
			if len(last) > 0 {
				e.post(step.Silences{})
			}
		}
		if !e.sleepBackoff(ctx, attempt) {
			return
		}
	}
}

// executeInquiry executes the actions that gather and report evidence, and reports whether the action was one of them.
func (e *Engine) executeInquiry(a step.Action) bool {
	switch x := a.(type) {
	case step.AskEvidence:
		e.askEvidence(x)
	case step.StopAsking:
		if q, isRunning := e.queries[x.Token]; isRunning {
			q.stop()
		}
	case step.AnnounceFencing:
		e.settings.fencing.Store(&x)
		e.wg.Go(func() { e.readSettings(e.ctx) })
	case step.ReportGone:
		e.wg.Go(func() { e.reportGone(x.Evidence) })
	default:
		return false
	}
	return true
}

func (e *Engine) askEvidence(x step.AskEvidence) {
	ctx, stop := context.WithCancel(e.ctx)
	q := evidenceQuery{stop: stop, ended: make(chan struct{})}
	e.queries[x.Token] = q
	e.wg.Go(func() {
		defer stop()
		answer := step.EvidenceAnswer{Token: x.Token}
		switch w, ok := e.cfg.Fencer.(witness); {
		case !ok:
			answer.Err = errors.ErrUnsupported
		case x.Source == messaging.EvidenceCrashDump:
			answer.Err = w.AwaitDump(ctx, x.Device, x.Target, x.Timeout)
			answer.IsGone = answer.Err == nil
		default:
			answer.IsGone, answer.Err = w.IsOff(ctx, x.Device, x.Target, x.Timeout)
		}
		close(q.ended)
		e.postLater(func() step.Event {
			delete(e.queries, x.Token)
			return answer
		})
	})
}

// fenceAfterQueries runs a fence device once the queries for evidence have ended. A query could otherwise hold the only
// session of the device, or the port of fence_kdump, and make the fencing fall back to the next level.
func (e *Engine) fenceAfterQueries(x step.RunFence) {
	queries := slices.Collect(maps.Values(e.queries))
	for _, q := range queries {
		q.stop()
	}
	e.wg.Go(func() {
		if len(queries) > 0 {
			began := e.cfg.Clock.Now()
			e.awaitQueries(queries)
			x.Run.Timeout -= e.cfg.Clock.Now() - began // The DC's timer has kept running.
		}
		e.fence(x)
	})
}

func (e *Engine) awaitQueries(queries []evidenceQuery) {
	limit := e.cfg.Clock.NewTimer(queryStopTimeout)
	defer limit.Stop()
	for _, q := range queries {
		select {
		case <-q.ended:
		case <-limit.C():
			return
		}
	}
}

func (e *Engine) reportGone(found messaging.Evidence) {
	ctx, cancel := context.WithTimeout(e.ctx, reportTimeout)
	defer cancel()
	switch err := e.cfg.Detector.ReportGone(ctx, found); {
	case errors.Is(err, messaging.ErrStale):
		e.cfg.Log.Debug("the evidence about a silent node came too late", "node", found.Node, "evidence", found.Source)
	case err != nil:
		e.cfg.Log.Warn("cannot report the evidence about a silent node; the ring waits for its timeout",
			"node", found.Node, "evidence", found.Source, "error", err.Error())
	}
}
