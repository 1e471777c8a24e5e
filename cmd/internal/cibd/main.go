// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibd

import (
	"context"
	"errors"
	"flag"
	"os"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/realtime"
	"github.com/quorate/quorate/messaging/client"
)

// Main runs the daemon and exits the process.
func Main() {
	daemon.LimitProcessors()
	daemon.CollectRarely()
	daemon.Main("cibd", daemon.OutlastingDrain(setup))
}

func setup(fs *flag.FlagSet) func(ctx context.Context, env *daemon.Env) error {
	backups := fs.Int("backups", disk.DefaultBackups, "number of CIB backups to keep")
	return func(ctx context.Context, env *daemon.Env) error {
		if err := os.MkdirAll(env.Paths.RunDir(), 0o755); err != nil {
			return err
		}
		// Lock cibd's memory into RAM while the node uses a watchdog. If cibd were paged out, it could be
		// unresponsive for a long time, and the controller would then stop feeding the watchdog.
		stop := realtime.LockWhileExists(env.Log, env.Paths.Abs(paths.WatchdogDeadline))
		defer stop()
		bus, err := client.Dial(env.Paths.Socket("messagingd"))
		if err != nil {
			return err
		}
		defer func() { _ = bus.Close() }()
		e, err := engine.Open(engine.Config{
			Bus: bus, Dir: env.Paths.CIBDir(), RunDir: env.Paths.RunDir(), Inputs: env.Paths.PengineDir(), Backups: *backups,
			Clock: env.Clock, Log: env.Log, Metrics: env.Metrics,
		})
		if err != nil {
			return err
		}
		defer func() { _ = e.Close() }()
		lis, err := ipc.Listen(env.Paths.Socket("cibd"))
		if err != nil {
			return err
		}
		env.SetHealth(e.Check)
		env.Ready()
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		go func() {
			select {
			case <-e.Restart():
				cancel(engine.ErrRestart)
			case <-ctx.Done():
			}
		}()
		if err := ipc.Serve(ctx, server.New(e, env.Log), lis); err != nil {
			return err
		}
		if errors.Is(context.Cause(ctx), engine.ErrRestart) {
			return engine.ErrRestart // exit with an error, so that systemd restarts the daemon
		}
		return nil
	}
}
