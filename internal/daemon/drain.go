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

// This file keeps the other daemons running while the controller drains the node. The order of their systemd units is
// not enough for that, because it applies only to queued jobs. A start or restart during the drain replaces the
// controller's stop job, and systemd then stops the other daemons at once.
//
// The controller therefore locks a file while it drains. The kernel releases the lock when the controller exits.

// drainPollInterval is how often a daemon checks whether the drain has ended. It extends its stop timeout as often,
// because a reload of systemd discards the extension, and a new one has to be waiting when the reload ends.
const drainPollInterval = 20 * time.Millisecond

func (e *Env) drainLock() string { return filepath.Join(e.Paths.RunDir(), "draining") }

// BeginDrain makes the daemons that use [OutlastingDrain] postpone their stops until the caller calls end or exits.
func (e *Env) BeginDrain() (end func()) {
	f, err := os.OpenFile(e.drainLock(), os.O_RDONLY|os.O_CREATE, 0o600)
	if err == nil {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX) //nolint:gosec // A file descriptor fits in an int.
	}
	if err != nil {
		e.Log.Warn("cannot lock a file, so the other daemons may stop before this node has been drained",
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

// OutlastingDrain wraps the setup function of a daemon that the controller needs. If the daemon is told to stop during
// a drain, its context is canceled only when the drain has ended. The controller limits how long that takes.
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
