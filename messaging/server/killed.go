// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/procstate"
)

// killedCheckInterval is how often the server checks whether a client process has been killed. The server checks a
// client only if the client has joined a reserved process group. Reserved groups are those of the cluster's own
// daemons.
const killedCheckInterval = 2 * clock.Housekeeping

// closeWhenKilled waits until a client process has been sent SIGKILL, and then closes that client's bus. It
// returns early if ctx is done. A killed process never runs again, but its connections stay open as long as one of
// its threads is in uninterruptible sleep. If the bus were not closed, the other members of the process group
// would keep waiting for the killed process.
func closeWhenKilled(ctx context.Context, pid int, bus Bus) {
	for !procstate.IsKilled(pid) {
		t := time.NewTimer(clock.UntilMultiple(clock.Boottime(), killedCheckInterval))
		select {
		case <-ctx.Done():
			t.Stop()
			return
		case <-t.C:
		}
	}
	_ = bus.Close()
}
