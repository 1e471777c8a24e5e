// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/ipc/ping"
	"github.com/quorate/quorate/lrmd"
)

const (
	// hangLimit is how long a monitor waits for a hung CIB daemon. The daemon's supervisor kills it after 15 s.
	hangLimit = 20 * time.Second
	// restartLimit is how long a monitor waits for a CIB daemon that is not running.
	restartLimit = 3 * time.Second
	// pingTimeout is how long a daemon may take to answer before it counts as hung.
	pingTimeout = time.Second
	pingPause   = 100 * time.Millisecond
	// watchPause is the delay between the pings during a monitor. A tool gives up only after a longer stall.
	watchPause = 2 * time.Second
)

// A cibRestartGuard keeps a crash or hang of the CIB daemon from failing a healthy resource. Many OCF agents use the CIB
// in their monitors, and then report a failure or time out.
type cibRestartGuard struct {
	socket string
	log    *slog.Logger
	// ping calls the daemon. Its error wraps [context.DeadlineExceeded] if the daemon hangs.
	ping func(ctx context.Context, socket string) error
}

// run runs an operation. If a recurring monitor of an OCF agent fails after the CIB daemon has hung or
// crashed, run repeats the monitor once when the daemon answers again. The first result stands if the daemon does not return.
func (g cibRestartGuard) run(ctx context.Context, req agents.Request, run func() agents.Result) agents.Result {
	agent := lrmd.Agent{Class: "ocf", Provider: req.Provider, Type: req.Type}
	if req.Interval == 0 || req.Provider == "" || agent.IsConnection() {
		return run()
	}
	before := g.socketTime()
	res, hasHung := g.runWatched(ctx, run)
	if req.Expects(res.Exit) || res.Stuck || ctx.Err() != nil {
		return res
	}
	isBack, wasAway := g.awaitDaemon(ctx, before)
	if !isBack || !wasAway && !hasHung {
		return res
	}
	g.log.Warn("running a failed monitor again because cibd was not answering", "resource", req.Instance, "exit", res.Exit)
	return run()
}

// runWatched runs a monitor and reports whether the daemon hung meanwhile. A quick monitor causes no ping.
func (g cibRestartGuard) runWatched(ctx context.Context, run func() agents.Result) (res agents.Result, hasHung bool) {
	ctx, cancel := context.WithCancel(ctx)
	hung := make(chan bool, 1)
	watch := time.AfterFunc(watchPause, func() { hung <- g.watchForHang(ctx) })
	res = run()
	cancel()
	return res, !watch.Stop() && <-hung
}

// watchForHang pings the daemon until it hangs or ctx ends, and reports whether it hung.
func (g cibRestartGuard) watchForHang(ctx context.Context) bool {
	for !errors.Is(g.ping(ctx, g.socket), context.DeadlineExceeded) {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(watchPause):
		}
	}
	return true
}

// socketTime returns when the daemon's socket was created, or the zero time if there is none. Each start of the daemon
// creates a new socket, so the value identifies the process.
func (g cibRestartGuard) socketTime() time.Time {
	info, err := os.Stat(g.socket)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// awaitDaemon waits until the daemon answers, and reports whether it does. It also reports whether the daemon has been away
// since its socket had the given time. It does not wait for a daemon that had been stopped before then.
func (g cibRestartGuard) awaitDaemon(ctx context.Context, before time.Time) (isBack, wasAway bool) {
	if before.IsZero() && g.socketTime().IsZero() {
		return false, true
	}
	ctx, cancel := context.WithTimeout(ctx, hangLimit)
	defer cancel()
	for lastSeen := time.Now(); time.Since(lastSeen) < restartLimit; wasAway = true {
		err := g.ping(ctx, g.socket)
		if err == nil {
			return true, wasAway || !g.socketTime().Equal(before)
		}
		if errors.Is(err, context.DeadlineExceeded) {
			lastSeen = time.Now()
		}
		select {
		case <-ctx.Done():
			return false, true
		case <-time.After(pingPause):
		}
	}
	return false, true
}

// pingDaemon calls the daemon that listens on a socket, over a new connection.
func pingDaemon(ctx context.Context, socket string) error {
	p, err := ping.New(socket)
	if err != nil {
		return err
	}
	defer p.Close()
	began := time.Now() // gRPC may notice the deadline before the context does.
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	if err = p.Ping(ctx); err != nil && time.Since(began) >= pingTimeout {
		return errors.Join(err, context.DeadlineExceeded)
	}
	return err
}
