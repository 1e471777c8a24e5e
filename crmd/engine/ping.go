// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/clock"
)

const (
	// pingInterval is the time between two pings of a local daemon.
	pingInterval = clock.Housekeeping
	// sparePingInterval applies to pengined and transitiond while they answer. Only the DC uses these daemons, and it
	// also notices their failed requests.
	sparePingInterval = 2 * pingInterval
	// pingTimeout is how long a daemon may take to answer a ping.
	pingTimeout = 4 * time.Second
)

// watchDaemon pings a local daemon and tells the state machine when the daemon stops or
// resumes answering. Pings are needed because the connection to a hung daemon stays open.
func (e *Engine) watchDaemon(ctx context.Context, daemon step.Daemon) {
	lost := false
	interval := func() time.Duration {
		if !lost && (daemon == step.SchedulerDaemon || daemon == step.TransitionDaemon) {
			return sparePingInterval
		}
		return pingInterval
	}
	for e.sleep(ctx, clock.UntilMultiple(e.cfg.Clock, interval())) {
		limited, cancel := context.WithTimeout(ctx, pingTimeout)
		err := e.cfg.Ping(limited, daemon)
		cancel()
		switch {
		case err != nil && !lost:
			e.post(step.DaemonLost{Daemon: daemon})
		case err == nil && lost:
			e.post(step.DaemonBack{Daemon: daemon})
		}
		lost = err != nil
	}
}
