// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/link"
)

// Remotes creates a client for a remote node from the parameters of its connection resource.
type Remotes func(node string, params map[string]string) (Remote, error)

// A Remote is a client for the executor of a remote node. Its executor methods work only while the Session method
// has a connection to that node.
type Remote interface {
	lrmd.Executor
	// Session tries to connect to the remote node until it succeeds, and then maintains the connection. Once
	// connected, it calls the callback "use" with a context that is canceled when the connection ends. It calls
	// the callback "leaves" whenever the remote node asks to shut down.
	//
	// When the connection ends, Session returns the time that has passed since it last heard from the remote node.
	// An error is permanent, so the caller must not call Session again after an error.
	Session(ctx context.Context, leaves func(), use func(context.Context)) (time.Duration, error)
}

func (e *Engine) attach(x step.Attach) {
	r, err := e.cfg.Remotes(x.Node, x.Params)
	ctx, end := context.WithCancel(e.ctx)
	m := newExecutorConn(ctx, r, end)
	e.machines[x.On] = m
	e.wg.Go(func() {
		if err == nil {
			defer r.Close()
			err = e.maintainSession(ctx, x.On, r, m)
		}
		e.post(step.RemoteLost{On: x.On, Err: err, Taken: errors.Is(err, link.ErrTaken)})
		// Leave the calls to the remote node unanswered. The state machine fails those calls itself when it drops the
		// connection.
		<-ctx.Done()
	})
}

// maintainSession maintains a session with a remote node, and reconnects until a permanent error
// occurs.
func (e *Engine) maintainSession(ctx context.Context, on step.Machine, r Remote, m *executorConn) error {
	for {
		watched := false
		var ended error
		silent, err := r.Session(ctx, func() { e.post(step.RemoteLeaves{On: on}) }, func(ctx context.Context) {
			for !watched && ctx.Err() == nil {
				if watched, ended = e.streamResults(ctx, on, m); errors.Is(ended, lrmd.ErrOutdated) {
					return
				}
				if !watched {
					e.sleepBackoff(ctx, 0)
				}
			}
		})
		if err != nil {
			return err
		}
		if errors.Is(ended, lrmd.ErrOutdated) {
			return ended
		}
		if watched {
			e.post(step.RemoteSilent{On: on, For: silent})
		}
		if !e.sleepBackoff(ctx, 0) {
			return ctx.Err()
		}
	}
}
