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

// This file makes SBD fencing fail if the target node has left the cluster with its resources still running. Such
// a node has stopped monitoring its SBD slots. Fencing could nevertheless appear to succeed, because the sender of
// a poison pill cannot tell whether anyone reads the pill.
//
// The departing node announces in the CIB that it cannot fence itself. However, a peer misses that announcement if
// the peer or the peer's CIB daemon is down. The departing node therefore also frees its slots when its SBD
// watcher stops. A peer that tries to send a poison pill then finds no slot for the node, and the fencing fails.

// detachedFile exists if this node's resources were still running when the node last left the cluster. It tells the
// executor to free the node's SBD slots at shutdown. A flag in memory is not enough, because the executor might restart
// before the shutdown. A restarted executor allocates new slots for the node, and must free the new slots too.
const detachedFile = "/run/quorate-sbd-detached"

// leaveLocked records that the cluster no longer relies on this node's SBD watcher. The argument is true if the node
// may have left resources running.
func (g *Guard) leaveLocked(detached bool) (err error) {
	if detached {
		err = os.WriteFile(g.Paths.Abs(detachedFile), nil, 0o600)
	}
	if g.reliedOn {
		g.reliedOn, err = false, errors.Join(err, os.Remove(g.Paths.Abs(stateFile)))
	}
	return err
}

// vacateIfDetached frees this node's SBD slots if the node has left the cluster with active resources. Disarm the
// watchdog before calling this method, because a hung disk can block the method.
func (g *Guard) vacateIfDetached(ctx context.Context, s sbd.Settings) {
	g.mu.Lock()
	reliedOn := g.reliedOn // detachedFile may be stale, for example if its removal has failed.
	g.mu.Unlock()
	if _, err := os.Stat(g.Paths.Abs(detachedFile)); err != nil || reliedOn {
		return
	}
	g.Log.Info("freeing this node's SBD slots, because the node might keep running resources but can no longer be fenced through SBD")
	if err := disks.Vacate(ctx, g.Clock, s.Devices, s.Node); err != nil {
		g.Log.Error("cannot free this node's SBD slot; other nodes might wrongly count this node as fenced although it no "+
			"longer reads poison pills; start the cluster on this node before you end maintenance",
			"error", err.Error())
	}
}
