// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/daemon"
)

// A feedFunc arms or feeds the watchdog, or disarms it if the timeout is 0.
type feedFunc = func(ctx context.Context, timeout time.Duration) (string, error)

// requireNameKnownToSBD returns feed, unless sbd holds the watchdog and looks for another name than the node's in the CIB.
// The returned function then refuses to arm the watchdog. Until sbd has seen its node online, it feeds the device whatever
// happens to the daemons, so nothing would reset a node whose executor has failed.
func requireNameKnownToSBD(env *daemon.Env, watchdogDevice, node string, feed feedFunc) feedFunc {
	if watchdogDevice != sbd.DaemonWatchdog {
		return feed
	}
	its, _ := disks.Theirs(env.Paths) // If the file is unreadable, sbd's defaults are the best guess.
	host, _ := os.Hostname()          // An empty name matches no node.
	settings, _ := its.Settings(host) // The name is set even after an error.
	if strings.EqualFold(settings.Node, node) {
		return feed
	}
	err := fmt.Errorf(`sbd looks for the node %q in the CIB, so it does not watch %s; add "-n %[2]s" to SBD_OPTS, and restart corosync`,
		settings.Node, node)
	env.Log.Error("sbd will not reset this node if its daemons fail", "error", err.Error())
	return func(ctx context.Context, timeout time.Duration) (string, error) {
		if timeout > 0 {
			return "", err
		}
		return feed(ctx, 0)
	}
}
