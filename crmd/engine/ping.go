// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

const (
	// pingInterval is the time between two pings of a local daemon.
	pingInterval = 2 * time.Second
	// pingTimeout is how long a daemon may take to answer a ping.
	pingTimeout = 4 * time.Second
)

// watchDaemon pings a local daemon and tells the state machine when the daemon stops or
// resumes answering. Pings are needed because the connection to a hung daemon stays open.
func (e *Engine) watchDaemon(ctx context.Context, daemon step.Daemon) {
	lost := false
	for e.sleep(ctx, pingInterval-e.cfg.Clock.Now()%pingInterval) { // all daemons are pinged in one wakeup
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
