// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/fdstore"
	"github.com/quorate/quorate/messaging/cmap"
)

// closeKeptPorts closes the ports that systemd has kept open since the previous run. It is for a daemon that cannot
// start. systemd would keep retrying, and the peers would wait for the whole timeout because the ports stay open.
func closeKeptPorts(log *slog.Logger) {
	for name, f := range fdstore.Inherit() {
		_ = f.Close() // the process is about to exit
		if err := fdstore.Remove(name); err != nil {
			log.Warn("cannot close a port that systemd has kept open, so the other nodes wait for the whole timeout; "+
				"run \"systemctl stop quorate-messagingd\" to close it", "port", name, "error", err)
		}
	}
}

// followPauseTolerance keeps systemd from killing the daemons for a pause that the other nodes tolerate, and takes
// over the detection of hung daemons. It runs until ctx is canceled, because a reload can change the tolerance.
func followPauseTolerance(ctx context.Context, env *daemon.Env, keys *cmap.Map) error {
	w, err := keys.Watch("runtime.config.totem.node_down_timeout")
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() { env.KillHungDaemons(ctx) })
	for changes, ended := w.Next(ctx); ended == nil; changes, ended = w.Next(ctx) {
		for _, c := range changes {
			ms, _ := strconv.ParseUint(c.Entry.Value, 10, 32) // the daemon itself has stored the number
			if err := env.ToleratePause(time.Duration(ms) * time.Millisecond); err != nil {
				env.Log.Warn("systemd may restart the daemons after a pause that the other nodes tolerate; "+
					"check the free space and the owner of the directory, and then restart the cluster stack on this node",
					"directory", env.Paths.RunDir(), "error", err)
			}
		}
	}
	return nil
}
