// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"

	"github.com/quorate/quorate/messaging"
)

// A ViewFeed delivers every quorum view in order, whereas a [messaging.QuorumWatch] skips to the newest. A reader that
// falls too far behind gets [messaging.ErrCutOff].
type ViewFeed struct {
	e     *Engine
	queue *eventQueue
}

type queuedView struct {
	messaging.Event // always nil
	view            messaging.QuorumView
}

// FeedViews returns the current view, and a feed of the later ones. The caller must close the feed.
func (b *Bus) FeedViews(ctx context.Context) (messaging.QuorumView, *ViewFeed, error) {
	f := &ViewFeed{e: b.e, queue: newEventQueue()}
	current := make(chan messaging.QuorumView, 1)
	if err := b.e.call(ctx, func() {
		view, _, _ := b.e.views.get()
		current <- view
		b.e.feeds[f] = true
	}); err != nil {
		f.Close()
		return messaging.QuorumView{}, nil, err
	}
	return <-current, f, nil
}

// Next waits for the next view. The caller must not modify it.
func (f *ViewFeed) Next(ctx context.Context) (messaging.QuorumView, error) {
	events, err := f.queue.nextBatch(ctx, 1, 0)
	if err != nil {
		return messaging.QuorumView{}, err
	}
	queued, _ := events[0].(*queuedView)
	return queued.view, nil
}

// Close ends the feed.
func (f *ViewFeed) Close() {
	f.queue.end(messaging.ErrClosed)
	f.e.post(func() { delete(f.e.feeds, f) })
}

// feedView passes a new view to all feeds.
func (e *Engine) feedView(v messaging.QuorumView) {
	for f := range e.feeds {
		if !f.queue.push(&queuedView{view: v}) {
			delete(e.feeds, f)
		}
		f.queue.wake()
	}
}

// View returns the current quorum view.
func (e *Engine) View() messaging.QuorumView {
	v, _, _ := e.currentView()
	return v
}

// HasRing reports whether the first ring has formed.
func (e *Engine) HasRing() bool { return e.View().Ring.Seq != 0 }
