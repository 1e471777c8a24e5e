// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// holderDeaths lists the situations in which the cluster node that holds a remote connection loses power. The
// first entry is the control case, in which the connection is not being moved.
var holderDeaths = []struct{ name, steps string }{
	{"control at rest", "power-off node=host:far for=30s\n"},
	{"during a move", "connection do=move\npower-off node=host:far for=30s after=10ms\n"},
}

// afterHolderDeath runs a scenario for each entry of holderDeaths, with several timings, and calls the function
// "check" after each run. In each scenario, the cluster node that holds the remote connection loses power, and the
// cluster takes 8 s to fence that node. The argument lastStep is a scenario step that runs during those 8 s.
func afterHolderDeath(t *testing.T, options, lastStep string, check func(t *testing.T, timing int, far *machine)) {
	t.Helper()
	for _, death := range holderDeaths {
		t.Run(death.name, func(t *testing.T) {
			for timing := range 8 {
				text := fmt.Sprintf("cluster timing=%d fence-time=8s\nremote\nresource name=web prefer=far %s\n%s%s after=%dms",
					timing, options, death.steps, lastStep, 2000+370*timing)
				check(t, timing, runWithRemoteCommands(t, text).machine("far"))
			}
		})
	}
}

func TestRemoteConnectionDoesNotFlapWhileHostIsFenced(t *testing.T) {
	afterHolderDeath(t, "", "write", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if claims := far.fencingStatus.claims; claims > 4 {
			t.Errorf("timing %d: far was connected %d times", timing, claims)
		}
	})
}

// This test checks that a remote node can shut down cleanly while the cluster is fencing the node that held its
// connection. The shutdown ("systemctl stop pacemaker_remote") waits until the resources have moved away, and the
// remote node must not be fenced.
func TestRemoteNodeShutsDownCleanlyWhileItsConnectionHostIsFenced(t *testing.T) {
	afterHolderDeath(t, "", "shutdown node=far for=60s", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if far.fencingStatus.resets > 0 {
			t.Errorf("timing %d: far was fenced, although it was only told to shut down", timing)
		}
	})
}

// This test checks that a remote node is fenced if a resource with on-fail=fence fails there. The resource crashes
// while the cluster is fencing the node that held the remote connection.
func TestRemoteNodeAndItsHostAreFencedConcurrently(t *testing.T) {
	afterHolderDeath(t, "on-fail=fence", "crash-service resource=web", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if far.fencingStatus.resets == 0 {
			t.Errorf("timing %d: web crashed on far and was started again, but far was never fenced", timing)
		}
	})
}
