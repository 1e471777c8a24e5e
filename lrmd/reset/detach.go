// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"context"
	"errors"
	"os"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
)

// A poison pill counts as delivered whether or not anybody reads it. A node that leaves resources active therefore
// retracts its self-fencing record in the CIB, but a node that is down or has no CIB daemon misses that change. So the
// watcher also frees its slots when it stops. Every sender reads the disks, and fails if its target has no slot.

// detachedFile exists if the last controller left the cluster with active resources. It is a file because the executor
// may be restarted, and claim new slots, before it finally stops.
const detachedFile = "/run/quorate-sbd-detached"

// leaveLocked records that the cluster no longer relies on the watcher. The argument is true if resources may stay
// active.
func (g *Guard) leaveLocked(detached bool) (err error) {
	if detached {
		err = os.WriteFile(g.Paths.Abs(detachedFile), nil, 0o600)
	}
	if g.reliedOn {
		g.reliedOn, err = false, errors.Join(err, os.Remove(g.Paths.Abs(stateFile)))
	}
	return err
}

// vacateIfDetached frees this node's slots if resources stay active without a watcher. Call it after the watchdog has
// been disarmed, because a hung disk can delay it.
func (g *Guard) vacateIfDetached(ctx context.Context, s sbd.Settings) {
	g.mu.Lock()
	reliedOn := g.reliedOn // An older executor does not remove detachedFile when the node rejoins.
	g.mu.Unlock()
	if _, err := os.Stat(g.Paths.Abs(detachedFile)); err != nil || reliedOn {
		return
	}
	g.Log.Info("freeing this node's SBD slots, because resources stay active and nothing will read a poison pill")
	if err := disks.Vacate(ctx, g.Clock, s.Devices, s.Node); err != nil {
		g.Log.Error("cannot free an SBD slot, so a poison pill may count as delivered; start this stack before you end maintenance",
			"error", err.Error())
	}
}
