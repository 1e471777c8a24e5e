// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remoted

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/envfile"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/link"
	"github.com/quorate/quorate/lrmd/queue"
	"github.com/quorate/quorate/lrmd/runner"
	"github.com/quorate/quorate/lrmd/server"
)

// Timeouts for shutting down.
const (
	// detachedTimeout is how long a shutdown waits for a cluster node to attach and move
	// the resources away.
	detachedTimeout = 30 * time.Second
	drainTimeout    = 30 * time.Minute
	closeGrace      = 10 * time.Second // how long to wait for operations that are still running at exit
)

// Setup defines the daemon's flags and returns the function that runs the daemon.
func Setup(fs *flag.FlagSet) func(ctx context.Context, env *daemon.Env) error {
	address := fs.String("address", os.Getenv("PCMK_remote_address"), "`address` to listen on (default: all addresses)")
	port := fs.String("port", cmp.Or(os.Getenv("PCMK_remote_port"), link.DefaultPort), "TCP `port` to listen on")
	fs.StringVar(port, "p", *port, "same as -port")
	return func(ctx context.Context, env *daemon.Env) error {
		// Create the run directory before setting the restrictive umask for agents, because other users need
		// access to the sockets in that directory.
		if err := os.MkdirAll(env.Paths.RunDir(), 0o755); err != nil {
			return err
		}
		syscall.Umask(lrmd.AgentUmask)
		// The command line and the environment take precedence, because the cluster uses them to set up a container.
		settings := envfile.Load(env.Paths, os.Environ(), slog.New(slog.DiscardHandler)) // Run logs the warnings.
		isPortSet := os.Getenv("PCMK_remote_port") != ""
		fs.Visit(func(f *flag.Flag) { isPortSet = isPortSet || f.Name == "port" || f.Name == "p" })
		if !isPortSet {
			*port = cmp.Or(settings.Get("PCMK_remote_port"), *port)
		}
		lis, err := net.Listen("tcp", net.JoinHostPort(cmp.Or(*address, settings.Get("PCMK_remote_address")), *port))
		if err != nil {
			return err
		}
		defer lis.Close()
		return Run(ctx, env, lis)
	}
}

// Run serves the cluster on lis until ctx is done and the node's resources have been
// moved away.
func Run(ctx context.Context, env *daemon.Env, lis net.Listener) error {
	sockets := map[link.Service]net.Listener{}
	for service, name := range map[link.Service]string{link.CIB: "cibd", link.Controller: "crmd"} {
		socket, err := ipc.Listen(env.Paths.Socket(name))
		if err != nil {
			return fmt.Errorf("%w; a machine cannot be both a cluster node and a remote node", err)
		}
		defer socket.Close()
		sockets[service] = socket
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	settings := envfile.Load(env.Paths, os.Environ(), env.Log)
	settings.WarnOfUnusedSettings(env.Log, "PCMK_authkey_location", "PCMK_remote_address", "PCMK_remote_port")
	m := &machine{env: env}
	m.door = link.NewDoor(link.DoorConfig{
		Files:    link.FilesOf(env.Paths, settings.Get),
		HoldFile: env.Paths.RemoteHold(),
		Take:     m.onStream,
		Released: func() { m.clearHistory(life) },
		Busy:     func() bool { return m.mayRunResources(life) },
		Log:      env.Log,
	})
	settings[paths.RepeatsMonitorsVariable] = "1"
	programs := classes.Config{Paths: env.Paths, Env: settings.List(), Clock: env.Clock, Log: env.Log}
	var err error
	m.executor, err = runner.New(runner.Config{
		Classes: classes.New(programs).Wrapped(m.runAttached), Queue: queue.DefaultConfig(runtime.NumCPU()), CloseGrace: closeGrace,
		Dir: filepath.Join(env.Paths.RunDir(), "remoted"), Clock: env.Clock, Log: env.Log, Metrics: env.Metrics,
	})
	if err != nil {
		return err
	}
	defer m.executor.Close()
	m.tunnel = ipc.ServeTunnel(server.NewRemote(m.executor, env.Log))
	defer m.tunnel.Close()
	var wg sync.WaitGroup
	wg.Go(func() { m.door.Serve(life, lis) })
	for service, socket := range sockets {
		wg.Go(func() { m.relayTools(life, socket, service) })
	}
	env.SetHealth(m.executor.Healthy)
	env.Log.Info("waiting for the cluster", "address", lis.Addr().String())
	env.Ready()
	<-ctx.Done()
	m.drain()
	end()
	wg.Wait()
	return nil
}

type machine struct {
	env      *daemon.Env
	door     *link.Door
	executor *runner.Executor
	tunnel   *ipc.Tunnel
}

func (m *machine) onStream(s link.Service, stream net.Conn) {
	if s != link.Executor {
		stream.Close()
		return
	}
	m.tunnel.Take(stream)
}

// clearHistory deletes the operation history, so that all resources are probed when a
// cluster node next attaches. The probes are needed because an administrator may start or
// stop resources before then.
//
// The executor still remembers which resources might be running. The cluster needs that information if this node was
// fenced from its storage, because the node must not be unfenced until those resources have stopped.
func (m *machine) clearHistory(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, closeGrace)
	defer cancel()
	if err := m.executor.Release(ctx); err != nil {
		m.env.Log.Warn("cannot clear the operation history", "error", err)
	}
}

// runAttached runs an operation. If the operation is recurring, runAttached first waits until a cluster node is
// attached to this remote node. Some monitors, such as those of databases, query the CIB through the attached cluster
// node. Without the wait, those monitors would fail needlessly while the connection moves to another cluster node.
//
// It takes several seconds to notice that the attached cluster node has died, and a monitor can fail during that
// time. After a failed monitor, runAttached therefore checks whether the cluster node responds. If there is no
// response, runAttached waits until a cluster node attaches again, and repeats the monitor once.
func (m *machine) runAttached(ctx context.Context, req agents.Request, run func() agents.Result) agents.Result {
	if req.Interval == 0 {
		return run()
	}
	for repeated := false; ; repeated = true {
		s, err := m.waitForSession(ctx)
		if err != nil {
			return agents.Failed(agents.GenericError, agents.StatusCancelled, "%v", err)
		}
		res := run()
		if repeated || req.Expects(res.Exit) || res.Stuck || ctx.Err() != nil || s.Answers() {
			return res
		}
	}
}

// waitForSession waits until a cluster node is attached and returns its session.
func (m *machine) waitForSession(ctx context.Context) (*link.Session, error) {
	for ctx.Err() == nil {
		_, s, changed := m.door.State()
		if s != nil {
			select {
			case <-s.Done(): // the state is about to change
			default:
				return s, nil
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

// mayRunResources reports whether any resource may be active on this node.
func (m *machine) mayRunResources(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, closeGrace)
	defer cancel()
	w, err := m.executor.Watch(ctx)
	if err != nil {
		return true
	}
	defer w.Close()
	return slices.ContainsFunc(w.Snapshot().Instances, func(i lrmd.Instance) bool { return !i.Disowned })
}

// drain asks the cluster to move all resources away and waits until the cluster releases this node.
//
// If the node's connection resource cannot migrate, the cluster moves it by stopping and starting it. The stop releases
// this node while its resources keep running, so drain keeps waiting in that case. If the daemon exited at that point,
// the cluster would have to fence this node.
func (m *machine) drain() {
	m.door.Closing()
	began := m.env.Clock.Now()
	for lastAttached := began; ; {
		hold, s, changed := m.door.State()
		now := m.env.Clock.Now()
		switch {
		case hold == link.Hold{} && !m.door.ExpectsClaim():
			return
		case now-lastAttached > detachedTimeout || now-began > drainTimeout:
			m.env.Log.Error("shutting down with resources still running because the cluster did not move them away in time",
				"host", hold.Host, "waited", now-began)
			return
		case s != nil:
			lastAttached = now
			if stream, err := s.Open(link.Leaving); err == nil {
				stream.Close()
			}
		}
		m.env.Stopping("stopping: waiting for " + cmp.Or(hold.Host, "the next cluster node that connects") +
			" to move the resources away")
		again := m.env.Clock.NewTimer(time.Second)
		select {
		case <-changed:
		case <-again.C():
		}
		again.Stop()
	}
}
