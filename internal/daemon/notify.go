// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// notifyReady tells systemd that the daemon is ready. It does nothing without systemd.
func notifyReady(log *slog.Logger) {
	if _, err := daemon.SdNotify(false, daemon.SdNotifyReady); err != nil {
		log.Warn("cannot notify systemd that the daemon is ready", "error", err)
	}
}

func notifyStopping() {
	_, _ = daemon.SdNotify(false, daemon.SdNotifyStopping)
}

// StopExtension is how much each call to Env.Stopping extends the daemon's stop timeout.
const StopExtension = time.Minute

// notifyWaiting sends a single-line status to systemd and extends the stop timeout.
func notifyWaiting(waitsFor string) {
	text := strings.Join(strings.Fields(waitsFor), " ")
	_, _ = daemon.SdNotify(false, fmt.Sprintf("STATUS=%s\nEXTEND_TIMEOUT_USEC=%d", text, StopExtension.Microseconds()))
}

// KillIfHung backs up systemd's watchdog for a daemon that has a long stop timeout. From then on, the process is killed if
// it does not pass its health check for a little over one watchdog interval. The method does nothing if no watchdog is
// configured. Call it at startup, because the daemon may hang before it is told to stop.
//
// systemd turns a unit's watchdog off when the unit begins to stop, and again at every reload. A short stop timeout that
// the daemon keeps extending would not work either, because a reload discards the extension.
func (e *Env) KillIfHung() {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return
	}
	interval += interval / 10 // Let systemd act first, because it logs the reason.
	timer, err := newKillTimer()
	if err == nil {
		err = timer.reset(interval)
	}
	if err != nil {
		e.Log.Warn("cannot set a timer, so a hang during a shutdown will not be detected", "error", err)
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.onHealthy = func() { _ = timer.reset(interval) } // The same call has already succeeded.
}

// pingWatchdog pings systemd three times per watchdog interval while the daemon is healthy.
// If the health check hangs or fails, the pings stop, and systemd kills and restarts the
// daemon.
func pingWatchdog(ctx context.Context, healthy func(context.Context) error, log *slog.Logger) {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return
	}
	tick := time.NewTicker(interval / 3)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		check, cancel := context.WithTimeout(ctx, interval/3)
		err := healthy(check)
		cancel()
		if err != nil {
			log.Error("health check failed", "error", err)
			continue
		}
		_, _ = daemon.SdNotify(false, daemon.SdNotifyWatchdog)
	}
}
