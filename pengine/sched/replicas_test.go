// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"
)

func TestDependentIsDemotedWhileLocalReplicaRestarts(t *testing.T) {
	const replicas = " podman.image=i podman.replicas=2 network.control-port="
	for kind, dependent := range map[string]struct{ config, node string }{
		"clone":       {"clone top meta.promotable=true\n  primitive db\n", "n1"},
		"interleaved": {"clone top meta.promotable=true meta.interleave=true\n  primitive db\n", "n1"},
		"bundle": {
			"bundle top podman.promoted-max=1" + replicas + "9998\n  primitive db meta.container-attribute-target=host\n", "top-0",
		},
	} {
		for failure, local := range map[string]bool{
			"p_monitor_10000@b-0=1":         true,
			"b-podman-0_monitor_60000@n1=1": true,
			"p_monitor_10000@b-1=1":         false,
		} {
			t.Run(kind+"/"+failure, func(t *testing.T) {
				root := settledStack(t, "bundle b"+replicas+"9999\n  primitive p op.monitor=10s\nlocation l1 b n1 10\n"+
					dependent.config+"location l2 top n1 10\norder o b top first-action=start then-action=promote")
				rep := afterResults(t, root, failure)
				steps := runnableSteps(rep.Result.Graph)
				demote, promote := slices.Index(steps, "demote db on "+dependent.node), slices.Index(steps, "promote db on "+dependent.node)
				if !rep.Complete || demote >= 0 != local || promote >= 0 != local {
					t.Fatalf("complete: %v, steps: %q", rep.Complete, steps)
				}
				if !local {
					return
				}
				stop := max(slices.Index(steps, "stop p on b-0"), slices.Index(steps, "stop b-podman-0 on n1"))
				if demote > stop || promote < slices.Index(steps, "start p on b-0") {
					t.Errorf("db is promoted while the replica is down: %q", steps)
				}
			})
		}
	}
}
