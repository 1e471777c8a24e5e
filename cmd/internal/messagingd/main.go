// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"flag"
	"fmt"
	"os"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/node"
	"github.com/quorate/quorate/messaging/server"
)

// Main runs the daemon and exits the process.
func Main() {
	daemon.LimitProcessors()
	daemon.Main("messagingd", daemon.OutlastingDrain(setup))
}

func setup(fs *flag.FlagSet) func(ctx context.Context, env *daemon.Env) error {
	file := fs.String("c", os.Getenv("COROSYNC_MAIN_CONFIG_FILE"), "configuration file (default /etc/corosync/corosync.conf)")
	test := fs.Bool("t", false, "test the configuration and exit")
	name := fs.String("node", os.Getenv("QUORATE_NODE"), "name of this node in the nodelist, if its addresses do not identify it")
	fs.Bool("f", true, "stay in the foreground (always the case)")
	version := fs.Bool("v", false, "show the version and exit")
	openSockets := fs.Bool("open-sockets", false, "open the sockets of corosync's C libraries for the running daemon, and exit")
	return func(ctx context.Context, env *daemon.Env) error {
		defer closeKeptPorts(env.Log) // once the ring's sockets have been opened, there are none left
		if *openSockets {
			return sendSockets(handoverPath(env.Paths), nativeServices[:])
		}
		if *version {
			fmt.Printf("Corosync Cluster Engine, version '%s'\n", node.Version)
			return nil
		}
		if err := refuseAbandonedLockspaces(env.Paths); err != nil && !*test {
			return err
		}
		s, err := newConfigBuilder(ctx, env, *file, *name)
		if err != nil {
			return err
		}
		defer func() { _ = s.classic.Close() }()
		cfg, err := s.build()
		if *test || err != nil {
			return err
		}
		setPriority(env.Log, s.urgency)
		locked := lockMemory(env.Log)
		return explainExit(env, run(ctx, env, cfg, locked))
	}
}

func run(ctx context.Context, env *daemon.Env, cfg engine.Config, locked bool) error {
	e, err := engine.New(cfg)
	if err != nil {
		return err
	}
	if err := env.Metrics.Register(e.Collector()); err != nil {
		return err
	}
	lis, err := ipc.Listen(env.Paths.Socket("messagingd"))
	if err != nil {
		return err
	}
	env.SetHealth(e.Healthy)
	signaled := ctx.Done()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		defer cancel()
		select {
		case <-signaled:
			e.PrepareToLeave(ctx, func() {
				const why = "delaying shutdown until the quorum device answers the other nodes, " +
					"which will need its vote after this node leaves"
				env.Log.Info(why)
				env.Stopping(why)
			})
		case <-ctx.Done():
		}
		return nil
	})
	g.Go(func() error {
		defer cancel()
		return e.Run(ctx)
	})
	g.Go(func() error {
		releaseMemory(ctx, env.Log, locked)
		return nil
	})
	fromRoot := expectRootSockets(env) // before the daemon is ready, because systemd then starts the sender
	g.Go(func() error {
		serveNative(ctx, env, e, node.Allowed(cfg.Cmap), fromRoot)
		return nil
	})
	g.Go(func() error { return followPauseTolerance(ctx, env, cfg.Cmap) })
	g.Go(func() error { return node.KeepSocket(ctx, cfg.Cmap, env.Paths.Socket("messagingd")) })
	g.Go(func() error {
		env.Ready()
		open := func(pid uint32) server.Bus { return e.Bus(pid) }
		return ipc.Serve(ctx, server.New(open, env.Log, ipc.AllowCallers(node.Allowed(cfg.Cmap))), lis)
	})
	return g.Wait()
}
