// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// This file keeps the other daemons running while the controller drains the node, that is,
// while it moves the node's resources away before a shutdown.
//
// The ordering of the systemd units cannot guarantee that. systemd delays the stop of the
// other daemons only while the controller has a stop job in the queue. If someone starts or
// restarts the controller during the drain, the new job replaces the stop job, and systemd
// stops the other daemons at once.
//
// The controller therefore holds a file lock during the drain, and the other daemons wait for
// that lock before they stop. The kernel releases the lock when the controller exits.

// drainPollInterval is how often a daemon checks whether the drain has ended. At each check, the daemon also asks
// systemd to extend its stop timeout. The interval is short because a reload of systemd discards the extension. The
// daemon's next request for an extension must already be queued when the reload ends, or the stop timeout could expire.
const drainPollInterval = 20 * time.Millisecond

func (e *Env) drainLock() string { return filepath.Join(e.Paths.RunDir(), "draining") }

// BeginDrain announces that the controller is draining the node. Daemons that use
// [OutlastingDrain] then keep running, even if they are told to stop. The drain lasts until
// the caller calls the returned function or exits.
func (e *Env) BeginDrain() (end func()) {
	f, err := os.OpenFile(e.drainLock(), os.O_RDONLY|os.O_CREATE, 0o600)
	if err == nil {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX) //nolint:gosec // A file descriptor fits in an int.
	}
	if err != nil {
		e.Log.Warn("cannot acquire the lock that delays shutdown, so the other daemons may stop before this node's resources "+
			"have moved away",
			"file", e.drainLock(), "error", err)
	}
	return func() { _ = f.Close() }
}

// isDraining reports whether a controller holds the lock of [Env.BeginDrain].
func (e *Env) isDraining() bool {
	f, err := os.Open(e.drainLock())
	if err != nil {
		return false
	}
	defer f.Close()
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) //nolint:gosec // A file descriptor fits in an int.
	return errors.Is(err, syscall.EWOULDBLOCK)
}

// OutlastingDrain wraps a daemon's setup function so that the daemon keeps running while the
// controller drains the node. Use it for daemons that the controller needs. If such a daemon
// is told to stop during a drain, its context is not canceled until the drain has ended. The
// controller limits how long a drain can take.
func OutlastingDrain(
	setup func(*flag.FlagSet) func(context.Context, *Env) error,
) func(*flag.FlagSet) func(context.Context, *Env) error {
	return func(fs *flag.FlagSet) func(context.Context, *Env) error {
		body := setup(fs)
		return func(signaled context.Context, env *Env) error {
			ctx, cancel := context.WithCancel(context.WithoutCancel(signaled))
			defer cancel()
			defer context.AfterFunc(signaled, func() {
				env.awaitDrain(ctx)
				cancel()
			})()
			return body(ctx, env)
		}
	}
}

func (e *Env) awaitDrain(ctx context.Context) {
	const why = "waiting for the controller to move this node's resources away"
	for isFirst := true; ctx.Err() == nil && e.isDraining(); isFirst = false {
		if isFirst {
			e.Log.Info(why)
		}
		e.Stopping(why)
		<-e.Clock.NewTimer(drainPollInterval).C()
	}
}
