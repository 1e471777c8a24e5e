// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
	"uuid"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	cibclient "github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/haexporter"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/remote"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/ipc/ping"
	"github.com/quorate/quorate/internal/realtime"
	"github.com/quorate/quorate/lrmd/classes"
	lrmdclient "github.com/quorate/quorate/lrmd/client"
	"github.com/quorate/quorate/lrmd/link"
	"github.com/quorate/quorate/lrmd/reset"
	"github.com/quorate/quorate/messaging"
	messagingclient "github.com/quorate/quorate/messaging/client"
	pengineclient "github.com/quorate/quorate/pengine/client"
	transitionclient "github.com/quorate/quorate/transition/client"
)

// Setup defines the daemon's flags and returns its main function.
func Setup(fs *flag.FlagSet) func(ctx context.Context, env *daemon.Env) error {
	hide := fs.String("metrics-hide-attributes", "", "`names` of node attributes to omit from the metrics, such as \"site,secret-*\"")
	return func(ctx context.Context, env *daemon.Env) error {
		patterns := strings.FieldsFunc(*hide, func(r rune) bool { return r == ',' || r == ' ' })
		for _, p := range patterns {
			if _, err := path.Match(p, ""); err != nil {
				return daemon.Final(fmt.Errorf("crmd: -metrics-hide-attributes: %q: %w", p, err))
			}
		}
		return run(ctx, env, patterns)
	}
}

// run runs the controller until this node has left the cluster.
func run(ctx context.Context, env *daemon.Env, hidden []string) error {
	cfg, below, closeAll, err := connect(env)
	defer closeAll()
	if err != nil {
		return err
	}
	lis, err := ipc.Listen(env.Paths.Socket("crmd"))
	if err != nil {
		return err
	}
	host, _ := os.Hostname()
	lazy := &engine.Lazy{Node: host}
	serveCtx, stopServing := context.WithCancel(context.WithoutCancel(ctx))
	served := make(chan error, 1)
	settings := envfile.Load(env.Paths, os.Environ(), env.Log)
	kept := newKeeper(env, cfg, lazy, below.executor, settings)
	go func() { served <- serve(serveCtx, env, lazy, kept, lis) }()
	defer func() {
		stopServing()
		if err := <-served; err != nil {
			env.Log.Warn("cannot close the API socket cleanly", "error", err.Error())
		}
	}()
	env.SetHealth(lazy.Health)
	env.KillIfHung()
	env.Ready()

	watcher := startSBDLink(env, cfg, below, lazy, settings.Get("WATCHDOG_DEVICE"))
	defer watcher.stop()
	defer context.AfterFunc(ctx, watcher.service.BeginShutdown)()
	if err := watcher.awaitWatcher(ctx); err != nil {
		return err
	}
	st, err := awaitIdentity(ctx, env, cfg.Bus)
	if err != nil {
		watcher.reportEarlyStop()
		return nil // The daemon was stopped before it had joined a ring, so there is nothing to leave.
	}
	cfg.Core = coreConfig(st, host)
	if err := control(ctx, env, cfg, below, lazy, settings, hidden); err != nil {
		return err
	}
	watcher.reportCleanStop()
	return nil
}

// control creates the engine, and runs it until this node has left the cluster.
func control(ctx context.Context, env *daemon.Env, cfg engine.Config, below clients, lazy *engine.Lazy,
	settings envfile.Environment, hidden []string,
) error {
	cfg.Core.BootID = bootID(env.Paths)
	lease := &leaseFile{path: filepath.Join(env.Paths.RunDir(), "watchdog-lease"), boot: cfg.Core.BootID, log: env.Log}
	cfg.Core.Lease, cfg.KeepLease = lease.load(), lease.store
	if err := openRollCall(env, &cfg); err != nil {
		return err
	}
	devices := &lrmdclient.Devices{
		Client: below.executor, Clock: env.Clock, Log: env.Log,
		Own: classes.Fence(classes.Config{Paths: env.Paths, Env: settings.List(), Clock: env.Clock, Log: env.Log}),
	}
	cfg.Fencer = &fencer.Fencer{Class: devices, Clock: env.Clock, Node: cfg.Core.Name, Listener: devices.Own}
	cfg.Alert = below.executor.Alert
	cfg.Feed = requireNameKnownToSBD(env, settings.Get("WATCHDOG_DEVICE"), cfg.Core.Name, below.executor.Feed)
	cfg.HoldsLocks = func() bool { return len(dlm.Lockspaces(env.Paths)) > 0 }
	cfg.Vouch = below.executor.Vouch
	protector, unprotect := realtime.Start(env.Log, env.Paths.Socket("messagingd"))
	defer unprotect()
	onWatchdogUse(&cfg, protector.Renew)
	cfg.Panic = func() error { return resetMachine(env.Paths.Root, devices) }
	cfg.Remotes = remote.Host{
		Name: cfg.Core.Name, Log: env.Log,
		Dialer: link.Dialer{Files: link.FilesOf(env.Paths, settings.Get), Resolver: &link.Resolver{Dir: env.Paths.RemoteAddressDir()}},
		Store:  func(user string) cib.Store { return below.store.As(user) }, Controller: lazy.As,
	}.Prepare
	start := startState{path: filepath.Join(env.Paths.RunDir(), "controller-started"), log: env.Log}
	cfg.Core.StartStandby, cfg.StartStateDone = start.standby(settings.Get("PCMK_node_start_state")), start.markDone
	e := newEngine(env, cfg, hidden)
	lazy.Set(e)
	defer serveFencing(env, e, cfg.Bus)()
	running, stopped := context.WithCancel(context.WithoutCancel(ctx))
	defer stopped()
	defer context.AfterFunc(ctx, func() { shutDown(running, env, e) })()
	err := e.Run(context.WithoutCancel(ctx))
	if err == nil || errors.Is(err, local.ErrFenced) || ctx.Err() != nil {
		start.reset() // The service manager does not restart the controller.
	}
	if errors.Is(err, local.ErrFenced) {
		return daemon.Final(err)
	}
	return err
}

// newEngine creates the controller and registers the metrics that describe the cluster.
func newEngine(env *daemon.Env, cfg engine.Config, hidden []string) *engine.Engine {
	var exporter *haexporter.Collector
	cfg.ObserveCIB = func(change *etree.Element) { exporter.Observe(change) }
	e := engine.New(cfg)
	exporter = haexporter.New(haexporter.Config{
		Snapshot: e.Snapshot, Status: cfg.Bus.Status, Now: env.Clock.Wall, Hidden: hidden, Socket: env.Paths.Socket,
	})
	env.Metrics.MustRegister(e.Readiness(), exporter)
	return e
}

// clients holds the concrete clients, which have more methods than the interfaces in [engine.Config].
type clients struct {
	executor *lrmdclient.Client
	store    *cibclient.Client
}

// connect creates the clients of the other local daemons. Those daemons do not have to be running yet.
func connect(env *daemon.Env) (cfg engine.Config, below clients, closeAll func(), err error) {
	var closers []func() error
	closeAll = func() {
		for _, c := range closers {
			_ = c()
		}
	}
	bus, err1 := messagingclient.Dial(env.Paths.Socket("messagingd"))
	store, err2 := cibclient.Dial(env.Paths.Socket("cibd"))
	executor, err3 := lrmdclient.Dial(env.Paths.Socket("lrmd"))
	policy, err4 := pengineclient.Dial(env.Paths.Socket("pengined"))
	transitions, err5 := transitionclient.Dial(env.Paths.Socket("transitiond"))
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		return cfg, below, closeAll, err
	}
	closers = append(closers, bus.Close, store.Close, executor.Close, policy.Close, transitions.Close)
	pingers := map[step.Daemon]*ping.Pinger{}
	for _, name := range step.Daemons() {
		p, err := ping.New(env.Paths.Socket(string(name)))
		if err != nil {
			return cfg, below, closeAll, err
		}
		pingers[name] = p
		closers = append(closers, p.Close)
	}
	return engine.Config{
		Ping: func(ctx context.Context, name step.Daemon) error { return pingers[name].Ping(ctx) },
		Bus:  bus, Detector: bus, Store: store, Exec: executor, Policy: policy, Engine: transitions,
		Clock: env.Clock, Log: env.Log, Observer: engine.NewMetrics(env.Metrics),
		Draining: func(waitsFor string) { env.Stopping("stopping, waiting for " + waitsFor) },
	}, clients{executor, store}, closeAll, nil
}

// resetMachine reboots the machine at once. If this process cannot reboot the machine, resetMachine asks the
// executor to reboot it. The function returns only if the reboot fails.
func resetMachine(root string, devices *lrmdclient.Devices) error {
	err := reset.Machine(root)
	if err != nil && !errors.Is(err, reset.ErrRelocated) {
		err = devices.Reset(context.Background())
	}
	return err
}

// The initial and the maximum delay between retries while the messaging daemon does not answer yet.
const (
	firstPause = 50 * time.Millisecond
	longPause  = time.Second
)

// awaitIdentity asks the messaging daemon for this node's ID and name, and retries until it gets
// an answer.
func awaitIdentity(ctx context.Context, env *daemon.Env, bus messaging.Bus) (messaging.Status, error) {
	for pause := firstPause; ; pause = min(2*pause, longPause) {
		st, err := bus.Status(ctx)
		if err == nil && st.Self != 0 {
			return st, nil
		}
		t := env.Clock.NewTimer(pause)
		select {
		case <-ctx.Done():
			return st, ctx.Err()
		case <-t.C():
		}
	}
}

func coreConfig(st messaging.Status, host string) view.Config {
	name := st.Name
	if name == "" {
		name = host
	}
	cfg := view.DefaultConfig(st.Self, name, newUUID)
	cfg.Cluster = st.ClusterName

	return cfg
}

func newUUID() string { return uuid.NewV4().String() }

// shutDown drains the node. The context must last as long as the controller runs.
func shutDown(running context.Context, env *daemon.Env, e *engine.Engine) {
	context.AfterFunc(running, env.BeginDrain())
	// No timeout is needed here, because the controller abandons the shutdown when shutdown-escalation expires.
	if err := e.RequestShutdown(context.WithoutCancel(running)); err != nil {
		env.Log.Error("cannot shut this node down cleanly", "error", err.Error())
		_ = e.Close()
	}
}
