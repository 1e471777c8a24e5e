// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/messaging/engine"
)

const resetAdvice = "the other nodes will fence this node if they can; otherwise, reset or power-cycle it, because unmounting will hang"

// refuseAbandonedLockspaces keeps the node out of the ring if the kernel has DLM lockspaces. dlm_controld never outlives
// this daemon, so any lockspace that exists at startup is abandoned. The node may still write under its old locks. As a
// member, it would look healthy, and a lock manager that starts on another node would grant the same locks again. As a
// lost node, it is fenced before anything is recovered. See ADR 41.
func refuseAbandonedLockspaces(node daemon.Paths) error {
	names := dlm.Lockspaces(node)
	if len(names) == 0 {
		return nil
	}
	return daemon.Final(fmt.Errorf("cannot join the cluster, because the kernel has abandoned DLM lockspaces (%s): %s",
		strings.Join(names, ", "), resetAdvice))
}

// explainExit logs what the end of the daemon means for the node's lockspaces. It returns the error of the engine, marked
// as final if the node was expelled. DLM expels a node whose locks the others are about to recover, and waits for it to leave.
func explainExit(env *daemon.Env, err error) error {
	if names := dlm.Lockspaces(env.Paths); len(names) > 0 {
		env.Log.Error("stopping while DLM lockspaces are in use; this node cannot rejoin the cluster until it is reset",
			"lockspaces", strings.Join(names, ", "), "remedy", resetAdvice)
	}
	if errors.Is(err, engine.ErrKilled) {
		return daemon.Final(fmt.Errorf("%w; the node stays out of the cluster until it reboots or you run systemctl start quorate.target", err))
	}
	return err
}
