// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/quorate/quorate/internal/clock"
)

// notifyReady tells systemd that the daemon is ready. It does nothing without systemd.
func (e *Env) notifyReady() {
	state := daemon.SdNotifyReady
	if interval, _ := daemon.SdWatchdogEnabled(false); interval > 0 {
		state += "\n" + e.watchdogPing(interval) // The watchdog starts now, so it needs its timeout before the first ping.
		e.beginPulse(interval)
	}
	if _, err := daemon.SdNotify(false, state); err != nil {
		e.Log.Warn("cannot notify systemd that the daemon is ready", "error", err)
	}
}

func (e *Env) notifyStopping() {
	e.pulse.end()
	_, _ = daemon.SdNotify(false, daemon.SdNotifyStopping)
}

// StopExtension is how much each call to Env.Stopping extends the daemon's stop timeout.
const StopExtension = time.Minute

// notifyPatience is how long a [notifier] waits for systemd to accept a message.
const notifyPatience = 100 * time.Millisecond

// A notifier sends one kind of notification to systemd, and blocks its caller only briefly.
// Sending can block because systemd reads no messages while it reloads, so its queue can fill
// up. While one message is waiting for space in the queue, the notifier drops any further
// messages.
type notifier struct {
	clock  clock.Clock
	isBusy atomic.Bool
}

func (n *notifier) send(state string) {
	if !n.isBusy.CompareAndSwap(false, true) {
		return
	}
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		defer n.isBusy.Store(false)
		_, _ = daemon.SdNotify(false, state)
	}()
	patience := n.clock.NewTimer(notifyPatience)
	defer patience.Stop()
	select {
	case <-sent:
	case <-patience.C():
	}
}

// sendWaiting sends a single-line status to systemd and extends the stop timeout.
func (n *notifier) sendWaiting(waitsFor string) {
	text := strings.Join(strings.Fields(waitsFor), " ")
	n.send(fmt.Sprintf("STATUS=%s\nEXTEND_TIMEOUT_USEC=%d", text, StopExtension.Microseconds()))
}

// KillIfHung starts a timer that kills the process if the health check stops succeeding. The timer fires slightly more
// than one watchdog timeout after the last successful check. KillIfHung does nothing if no systemd watchdog is
// configured. Call it at startup, because the daemon may hang before it is told to stop.
//
// The timer detects hangs during shutdown in a daemon that has a long stop timeout. systemd's own watchdog cannot do
// that, because systemd turns it off when the unit begins to stop, and again at every reload. Nor can the daemon use a
// short stop timeout and keep extending it, because a reload discards the extension.
func (e *Env) KillIfHung() {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return
	}
	// Let systemd act first, because it logs the reason.
	timeout := func() time.Duration { return e.hangTimeout(interval) + interval/10 }
	timer, err := newKillTimer()
	if err == nil {
		err = timer.reset(timeout())
	}
	if err != nil {
		e.Log.Warn("cannot set the timer that detects a hang during shutdown", "error", err)
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.onHealthy = func() { _ = timer.reset(timeout()) } // The first call of reset succeeded, so ignore the error.
}

// pingWatchdog pings systemd at least three times per watchdog interval while the daemon is healthy.
// If the health check hangs or fails, the pings stop, and systemd kills and restarts the
// daemon.
func (e *Env) pingWatchdog(ctx context.Context) {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return
	}
	pings := &notifier{clock: e.Clock}
	period := interval / 3
	if period > clock.Housekeeping {
		period = period.Truncate(clock.Housekeeping)
	}
	timer := time.NewTimer(clock.UntilMultiple(e.Clock, period))
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		// Set the timer before the check, so that a check that times out is repeated at once.
		timer.Reset(clock.UntilMultiple(e.Clock, period))
		check, cancel := context.WithTimeout(ctx, interval/3)
		err := e.healthy(check)
		cancel()
		if err != nil {
			e.Log.Error("health check failed", "error", err)
			continue
		}
		e.pulse.beat()
		pings.send(e.watchdogPing(interval))
	}
}
