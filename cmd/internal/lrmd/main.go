// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/cmd/internal/expiry"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/realtime"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/alert"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/queue"
	"github.com/quorate/quorate/lrmd/reset"
	"github.com/quorate/quorate/lrmd/runner"
	"github.com/quorate/quorate/lrmd/server"
)

// Main runs the daemon and exits the process.
func Main() {
	exec.ServeSubreaper()
	daemon.Main("lrmd", daemon.OutlastingDrain(setup))
}

func setup(fs *flag.FlagSet) func(ctx context.Context, env *daemon.Env) error {
	grace := fs.Duration("grace", 10*time.Second, "how long to wait for running operations at shutdown")
	awaitReset := fs.Bool("await-reset", false, "run no agents; if the watchdog was left armed, "+
		"reset the machine when the watchdog timeout expires")
	return func(ctx context.Context, env *daemon.Env) error {
		if *awaitReset {
			dog := &reset.Watchdog{Root: env.Paths.Root}
			return (&reset.Guard{Paths: env.Paths, Clock: env.Clock, Log: env.Log, End: dog.End}).AwaitReset()
		}
		// Create the runtime directory before restricting the umask. Other users need access to the sockets in
		// this directory.
		if err := os.MkdirAll(env.Paths.RunDir(), 0o755); err != nil {
			return err
		}
		syscall.Umask(lrmd.AgentUmask)
		protector, unprotect := realtime.Start(env.Log, env.Paths.Socket("messagingd"))
		defer unprotect()
		guard, unguard, err := startGuard(ctx, env, protector)
		if err != nil {
			return err
		}
		defer unguard()
		defer exportDevices(ctx, env, guard)()
		env.Metrics.MustRegister(expiry.NewCollector(env.Paths, fs))
		settings := envfile.Load(env.Paths, os.Environ(), env.Log)
		settings.WarnOfUnusedSettings(env.Log, "PCMK_authkey_location", "PCMK_node_start_state")
		programs := classes.Config{Paths: env.Paths, Env: settings.List(), Clock: env.Clock, Log: env.Log}
		table := classes.New(programs)
		devices, err := fenceClass(table)
		if err != nil {
			return err
		}
		cfg := config(env, table)
		cfg.CloseGrace = *grace
		executor, err := runner.New(cfg)
		if err != nil {
			return err
		}
		defer func() { _ = executor.Close() }()
		power := server.Power{
			Devices: devices, Env: executor.FenceEnv(), Reset: func() error {
				return reset.Machine(env.Paths.Root)
			},
			Feed: guard.Feed, Vouch: guard.Vouch,
			Alert: alert.New(programs.Env, env.Clock, env.Log).Start,
		}
		defer executor.EndFencing()
		lis, err := ipc.Listen(env.Paths.Socket("lrmd"))
		if err != nil {
			return err
		}
		env.SetHealth(executor.Healthy)
		env.Ready()
		// Close the socket last, so that operations that finish during the grace period
		// are still reported to the controller.
		serving, stop := context.WithCancel(context.WithoutCancel(ctx))
		defer stop()
		unhook := context.AfterFunc(ctx, func() {
			_ = executor.Close()
			stop()
		})
		defer unhook()
		return ipc.Serve(serving, server.New(executor, power, env.Log), lis)
	}
}

// fenceClass returns the class that monitors the fence devices. Fencing must use the same one, so that
// pcmk_action_limit counts both kinds of action.
func fenceClass(table *classes.Table) (server.Devices, error) {
	class, err := table.Class("stonith")
	devices, ok := class.(server.Devices)
	if !ok {
		return nil, cmp.Or(err, errors.New("the agent class stonith cannot run fence devices"))
	}
	return devices, nil
}

func config(env *daemon.Env, table *classes.Table) runner.Config {
	guard := cibRestartGuard{socket: env.Paths.Socket("cibd"), log: env.Log, ping: pingDaemon}
	return runner.Config{
		Classes: table.Wrapped(guard.run),
		Queue:   queue.DefaultConfig(runtime.NumCPU()),
		Dir:     filepath.Join(env.Paths.RunDir(), "lrmd"),
		Clock:   env.Clock, Log: env.Log, Metrics: env.Metrics,
	}
}
