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

// Remotes prepares an attachment to a remote node, by the parameters of its connection.
type Remotes func(node string, params map[string]string) (Remote, error)

// A Remote is the executor of a remote node, which answers while there is a session.
type Remote interface {
	lrmd.Executor
	// Session connects, however long the machine is silent, and then runs use with a
	// context that ends with the session. It returns how long nothing was heard by then. An
	// error is final. leaves is called whenever the machine asks to shut down.
	Session(ctx context.Context, leaves func(), use func(context.Context)) (time.Duration, error)
}

func (e *Engine) attach(x step.Attach) {
	r, err := e.cfg.Remotes(x.Node, x.Params)
	ctx, end := context.WithCancel(e.ctx)
	e.machines[x.On] = &machine{Executor: r, ctx: ctx, end: end}
	e.wg.Go(func() {
		if err == nil {
			defer r.Close()
			err = e.keep(ctx, x.On, r)
		}
		e.post(step.RemoteLost{On: x.On, Err: err, Taken: errors.Is(err, link.ErrTaken)})
		<-ctx.Done() // calls wait until the core has answered them in its own way
	})
}

// keep has one session after the other.
func (e *Engine) keep(ctx context.Context, on step.Machine, r Remote) error {
	for {
		watched := false
		silent, err := r.Session(ctx, func() { e.post(step.RemoteLeaves{On: on}) }, func(ctx context.Context) {
			for !watched && ctx.Err() == nil {
				if watched, _ = e.follow(ctx, on, r); !watched {
					e.pause(ctx, 0)
				}
			}
		})
		if err != nil {
			return err
		}
		if watched {
			e.post(step.RemoteSilent{On: on, For: silent})
		}
		if !e.pause(ctx, 0) {
			return ctx.Err()
		}
	}
}
