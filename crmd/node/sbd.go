// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/engine"
	"github.com/quorate/quorate/crmd/internal/cibro"
	"github.com/quorate/quorate/crmd/internal/pacemakerd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/pcmkipc"
	"github.com/quorate/quorate/internal/qb"
)

const (
	// firstPingTimeout is how long a starting controller waits for the sbd daemon's first ping.
	firstPingTimeout = 30 * time.Second
	// lastPingTimeout is how long a controller that has left the cluster waits until it can tell the sbd daemon.
	lastPingTimeout = 15 * time.Second
)

// An sbdLink keeps the sbd daemon informed about this node's daemons. It does nothing if sbd is not running.
type sbdLink struct {
	env     *daemon.Env
	service *pacemakerd.Service
	// These functions close the sockets. They may be called more than once.
	stopPings, stopCIB func()
	// holdsWatchdog is set if watchdog fencing depends on sbd.
	holdsWatchdog bool
	// pid is the process ID of an sbd daemon that is configured to watch the cluster, or 0.
	pid       int
	syncStart bool
	// isRestart is set if an earlier controller was watched by this sbd daemon, and did not stop cleanly.
	isRestart bool
}

// startSBDLink opens the sockets that sbd uses. The caller must call [sbdLink.stop].
func startSBDLink(env *daemon.Env, cfg engine.Config, below clients, controller *engine.Lazy, watchdogDevice string) *sbdLink {
	check := func(ctx context.Context) error {
		// A node can do without its scheduler and transition engine, because another node can be the DC.
		_, err := cfg.Bus.Status(ctx)
		return errors.Join(err, controller.Health(ctx), cfg.Ping(ctx, step.CIBDaemon), cfg.Ping(ctx, step.ExecutorDaemon))
	}
	l := &sbdLink{env: env, service: pacemakerd.New(check, env.Clock.Wall), stopPings: func() {}, stopCIB: func() {}}
	dir, ok := qb.DirFor(env.Paths)
	if !ok {
		return l
	}
	reader := cibro.Service{Store: func(user string) cib.Store { return below.store.As(user) }}
	l.stopCIB = pcmkipc.Server{Service: cibro.Socket, Dir: dir, Log: env.Log, Buffer: reader.Buffer, Handle: reader.Handle}.Start()
	l.stopPings = pcmkipc.Server{
		Service: pacemakerd.Socket, Dir: dir, Log: env.Log, Ready: l.service.Accepts, Handle: l.service.Handle,
	}.Start()
	l.holdsWatchdog = watchdogDevice == sbd.DaemonWatchdog
	its, _ := disks.Theirs(env.Paths) // If the file is unreadable, sbd's defaults are the best guess.
	if its.IsOn("SBD_PACEMAKER") {
		l.pid, l.syncStart = disks.DaemonPID(env.Paths), its.IsOn("SBD_SYNC_RESOURCE_STARTUP")
	}
	seen, _ := os.ReadFile(l.marker()) // The file is usually missing.
	l.isRestart = string(seen) == strconv.Itoa(l.pid)
	return l
}

func (l *sbdLink) stop() {
	l.stopCIB()
	l.stopPings()
}

// marker returns the path of a file that names the sbd daemon that has watched this node since the stack started.
func (l *sbdLink) marker() string { return filepath.Join(l.env.Paths.RunDir(), "sbd-watching") }

// awaitWatcher waits for sbd's first ping, so that no resource starts unwatched. A controller that has been restarted does
// not wait, because its node may already be running resources. If ctx ends, awaitWatcher returns nil.
func (l *sbdLink) awaitWatcher(ctx context.Context) error {
	if l.pid == 0 || l.isRestart {
		return nil
	}
	if l.syncStart {
		if err := l.awaitPing(ctx); err != nil {
			return err
		}
	}
	_ = os.WriteFile(l.marker(), []byte(strconv.Itoa(l.pid)), 0o600) // Without the file, the next controller waits again.
	return nil
}

func (l *sbdLink) awaitPing(ctx context.Context) error {
	l.env.Log.Info("waiting for sbd to begin watching this node")
	t := l.env.Clock.NewTimer(firstPingTimeout)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-l.service.Watched():
		l.env.Log.Info("sbd is watching this node")
	case <-t.C():
		err := fmt.Errorf("crmd: sbd has not contacted the controller within %v; see journalctl -u sbd", firstPingTimeout)
		if l.holdsWatchdog {
			return err
		}
		l.env.Log.Error("joining the cluster although sbd watches only its disks", "error", err.Error())
	}
	return nil
}

// reportEarlyStop handles a stop before this controller has joined the cluster. That stop is not clean if an earlier
// controller may have left resources running.
func (l *sbdLink) reportEarlyStop() {
	if !l.isRestart {
		l.reportCleanStop()
	}
}

// reportCleanStop tells sbd that this node has left the cluster and must not be reset.
func (l *sbdLink) reportCleanStop() {
	_ = os.Remove(l.marker()) // The file exists only with sbd.
	isWatched := l.pid != 0
	select {
	case <-l.service.Watched():
		isWatched = true
	default:
	}
	if !isWatched || disks.DaemonPID(l.env.Paths) == 0 {
		return
	}
	if _, err := os.Stat(l.env.Paths.Abs(paths.WatchdogDeadline)); err == nil && l.holdsWatchdog {
		l.env.Log.Error("sbd will reset this node, because the other nodes still rely on its watchdog")
		return
	}
	t := l.env.Clock.NewTimer(lastPingTimeout)
	defer t.Stop()
	select {
	case <-l.service.CompleteShutdown(l.stopCIB):
		l.env.Log.Info("told sbd that this node has stopped cleanly")
	case <-t.C():
		l.env.Log.Error("cannot tell sbd that this node has stopped cleanly; without disks, sbd may reset the node")
	}
}
