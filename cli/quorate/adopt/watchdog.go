// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/quorate/adopt/internal/handover"
)

// checkWatchdogs records why the new stack could not provide watchdog fencing.
func (j *job) checkWatchdogs() {
	nodes, timeout := j.before.WatchdogNodes(j.nodes), j.before.WatchdogTimeout()
	j.obstacles = append(j.obstacles, j.reported("watchdog-obstacle", nodes)...)
	j.remarks = append(j.remarks, j.reported("watchdog-remark", nodes)...)
	if len(nodes) > 0 && j.to == stackQuorate && (j.twoNode || j.before.IgnoresQuorum()) {
		j.obstacles = append(j.obstacles, "Quorate does not use watchdog fencing with two_node or no-quorum-policy=ignore, "+
			"because both sides of a split would keep running: set stonith-watchdog-timeout=0, and use a fence device")
	}
	for _, node := range nodes {
		for _, text := range j.reports[node]["sbd-timeout"] {
			// Pacemaker stops for good if the option is not longer than sbd's timeout. A negative value means twice that.
			if own, err := time.ParseDuration(strings.TrimSuffix(text, "s") + "s"); timeout > 0 && (err != nil || timeout <= own) {
				j.obstacles = append(j.obstacles, fmt.Sprintf("%s: stonith-watchdog-timeout=%s does not exceed SBD_WATCHDOG_TIMEOUT=%s: "+
					"set SBD_WATCHDOG_TIMEOUT to half of the option, in seconds", node, timeout, text))
			}
		}
	}
}

// suspendWatchdogs makes the cluster stop relying on watchdogs. A node that runs Quorate then disarms its own.
func (j *job) suspendWatchdogs(ctx context.Context, node string) error {
	return j.converge(ctx, node, func(now *handover.State) ([][]string, error) {
		commands, armed := now.SuspendWatchdogs(), without(j.nodes, without(j.nodes, now.Armed()))
		if len(commands) == 0 && j.from == stackQuorate && len(armed) > 0 {
			return nil, fmt.Errorf("these nodes have not disarmed their watchdogs: %s; see stonith_admin --readiness",
				strings.Join(armed, ", "))
		}
		return commands, nil
	})
}

// resumeWatchdogs undoes suspendWatchdogs. Pacemaker relies on the watchdogs as soon as the option is set, so they are
// checked first. Quorate arms them when the option is set, and relies only on those that are armed.
func (j *job) resumeWatchdogs(ctx context.Context, node string) error {
	nodes := j.before.WatchdogNodes(j.nodes)
	verb := "sbd-disks"
	if j.to == stackPacemaker {
		verb = "sbd-armed"
	}
	answers, err := j.runScriptOnAll(ctx, nodes, verb)
	if err != nil {
		return err
	}
	var expected []string // sbd keeps the watchdog of a node with disks, which is fenced through those
	for i, n := range nodes {
		if j.to == stackQuorate && !parseReport(answers[i]).has("disks") {
			expected = append(expected, n)
		}
	}
	return j.converge(ctx, node, func(now *handover.State) ([][]string, error) {
		commands, unarmed := now.ResumeWatchdogs(), without(expected, now.Armed())
		if len(commands) == 0 && now.FencingEnabled() && len(unarmed) > 0 {
			return nil, fmt.Errorf("these nodes have not armed their watchdogs: %s; see stonith_admin --readiness",
				strings.Join(unarmed, ", "))
		}
		return commands, nil
	})
}
