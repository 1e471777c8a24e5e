// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"sync"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server/wire"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// maxEvents limits how many received events can wait to be read.
const maxEvents = 1024

type watch struct {
	c      *Client
	stop   context.CancelFunc
	snap   lrmd.Snapshot
	events chan lrmd.Event
	once   sync.Once
	closed chan struct{}
	err    error // set before events is closed
}

// Watch implements [lrmd.Executor]. The context applies only while the watch is being set
// up. After that, the watch lasts until it is closed.
func (c *Client) Watch(ctx context.Context) (lrmd.Watch, error) {
	w, err := c.subscribe(ctx, false)
	if err != nil {
		return nil, err
	}
	return lrmd.OnlyResults(w), nil
}

// WatchHolds implements [lrmd.Executor]. It uses the context as [Client.Watch] does.
func (c *Client) WatchHolds(ctx context.Context) (lrmd.HoldWatch, error) {
	return c.subscribe(ctx, true)
}

func (c *Client) subscribe(ctx context.Context, withHolds bool) (lrmd.HoldWatch, error) {
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	unhook := context.AfterFunc(ctx, stop)
	stream, err := c.api.Watch(life, &lrmdv1.WatchRequest{WithHolds: withHolds})
	if err != nil {
		stop()
		return nil, c.errs.FromStatus(err)
	}
	first, err := stream.Recv()
	if err != nil {
		stop()
		return nil, c.errs.FromStatus(err)
	}
	if !unhook() {
		stop()
		return nil, ctx.Err()
	}
	if first.GetSnapshot() == nil {
		stop()
		return nil, errors.New("client: the watch stream did not begin with a snapshot of the executor's state")
	}
	if withHolds && !first.GetSnapshot().GetWithHolds() {
		stop()
		return nil, lrmd.ErrOutdated
	}
	w := &watch{
		c: c, stop: stop, snap: wire.ToSnapshot(first.GetSnapshot()),
		events: make(chan lrmd.Event, maxEvents), closed: make(chan struct{}),
	}
	go w.receive(stream)
	return w, nil
}

func (w *watch) receive(stream grpc.ServerStreamingClient[lrmdv1.WatchResponse]) {
	defer close(w.events)
	for {
		resp, err := stream.Recv()
		if err != nil {
			w.err = w.c.errs.FromStatus(err)
			return
		}
		var ev lrmd.Event
		switch {
		case resp.GetResult() != nil:
			ev.Result = new(wire.ToResult(resp.GetResult()))
		case resp.GetUpdate() != nil:
			ev.Update = new(wire.ToUpdate(resp.GetUpdate()))
		default:
			continue
		}
		select {
		case w.events <- ev:
		case <-w.closed:
			w.err = lrmd.ErrClosed
			return
		}
	}
}

// Snapshot implements [lrmd.HoldWatch].
func (w *watch) Snapshot() lrmd.Snapshot { return w.snap }

// Next implements [lrmd.HoldWatch].
func (w *watch) Next(ctx context.Context) (lrmd.Event, error) {
	select {
	case <-w.closed:
		return lrmd.Event{}, lrmd.ErrClosed
	default:
	}
	select {
	case ev, ok := <-w.events:
		if !ok {
			return lrmd.Event{}, w.err
		}
		return ev, nil
	case <-w.closed:
		return lrmd.Event{}, lrmd.ErrClosed
	case <-ctx.Done():
		return lrmd.Event{}, ctx.Err()
	}
}

// Close implements [lrmd.HoldWatch].
func (w *watch) Close() error {
	w.once.Do(func() {
		close(w.closed)
		w.stop()
	})
	return nil
}
