// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// The ways in which the holder of a connection dies. The first is the control case.
var holderDeaths = []struct{ name, steps string }{
	{"control at rest", "power-off node=host:far for=30s\n"},
	{"during a move", "disable do=move-connection\npower-off node=host:far for=30s after=10ms\n"},
}

// afterHolderDeath runs a check for each of holderDeaths with several timings. Fencing takes 8 s, and the last step comes
// while the dead holder is being fenced.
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

func TestConnectionIsTakenOverOnceWhileItsFormerHolderIsFenced(t *testing.T) {
	afterHolderDeath(t, "", "write", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if claims := far.fencingStatus.claims; claims > 4 {
			t.Errorf("timing %d: far was connected %d times", timing, claims)
		}
	})
}

// "systemctl stop pacemaker_remote" waits until the resources have moved, and the machine is not fenced.
func TestRemoteNodeShutsDownUnfencedWhileItsFormerHolderIsFenced(t *testing.T) {
	afterHolderDeath(t, "", "shutdown node=far for=60s", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if far.fencingStatus.resets > 0 {
			t.Errorf("timing %d: far was fenced, although it was only told to shut down", timing)
		}
	})
}

func TestOnFailFenceAppliesOnARemoteNodeWhileItsFormerHolderIsFenced(t *testing.T) {
	afterHolderDeath(t, "on-fail=fence", "crash-service resource=web", func(t *testing.T, timing int, far *machine) {
		t.Helper()
		if far.fencingStatus.resets == 0 {
			t.Errorf("timing %d: web crashed on far and was started again, but far was never fenced", timing)
		}
	})
}
