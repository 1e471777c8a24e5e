// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/procstate"
)

// killedCheckInterval is how often the processes in the cluster's own groups are checked.
const killedCheckInterval = 3 * time.Second

// closeWhenKilled closes a client's bus once its process has been sent SIGKILL, unless ctx ends first. A process with a
// thread in uninterruptible sleep keeps its connections open, although it will never run again. The other members of
// its group would otherwise keep waiting for it.
func closeWhenKilled(ctx context.Context, pid int, bus Bus) {
	for !procstate.IsKilled(pid) {
		t := clock.Runtime().NewTimer(killedCheckInterval)
		select {
		case <-ctx.Done():
			t.Stop()
			return
		case <-t.C():
		}
	}
	_ = bus.Close()
}
