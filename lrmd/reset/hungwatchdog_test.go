// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/lrmd"
)

// silenceBMC is a shell command that turns off the I/O ports of the guest's emulated baseboard management
// controller (BMC), so that the BMC stops responding.
const silenceBMC = `d=$(dirname $(grep -l 0x0c0701 /sys/bus/pci/devices/*/class)); dd if=/dev/zero of=$d/config bs=1 seek=4 count=1 conv=notrunc`

// This test checks that a node is down when its fencing succeeds, even if its watchdog hardware hangs. The
// watchdog is provided by a baseboard management controller (BMC). While a BMC hangs or reboots, each attempt to
// feed the watchdog blocks in the ipmi_watchdog driver. Such a BMC also fails to reset the machine, which the test
// simulates by setting a very long watchdog timeout. The executor must therefore reset the node without help from
// the BMC.
func TestExecutorResetsNodeIfBMCHangs(t *testing.T) {
	tier.RequireFull(t)
	for title, tc := range map[string]struct{ wait, steps string }{
		"disk":             {"0", silenceBMC + "; sleep 2"},
		"control disk":     {"0", "true"},
		"watchdog":         {"10s", silenceBMC + "; sleep 1; isolate"},
		"control watchdog": {"10s", "isolate"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			m := machine{t: t}
			shell, read := guestDirectory(t, "WAIT="+tc.wait, "ONFAIL=fence", "DOG=ipmi_si ipmi_watchdog",
				"STEPS=echo 900 >/sys/module/ipmi_watchdog/parameters/timeout; "+tc.steps+"; echo ready for the fencing")
			m.must(shell(strings.Replace(buildSystemdGuest, "\nfind . |", hungReboot, 1), "").Wait())
			shell(systemdGuest+" -device ipmi-bmc-sim,id=bmc -device pci-ipmi-kcs,bmc=bmc", "")
			m.must(shell("for i in {1..200}; do grep -qs 'ready for the fencing' console && exit; sleep 1; done; false", "").Wait())
			if read("shared") == "" {
				t.Fatal("the service never ran")
			}
			if tc.wait == "0" {
				m.must(shell("$BIN/quorate ocf fence_quorate_sbd", "plug=one\naction=reboot\n").Wait())
			} else {
				<-time.After(15 * time.Second) // A peer would wait for only 10 s after the node has left the ring.
			}
			fenced := time.Now()
			for range 6 {
				before := read("shared")
				if <-time.After(10 * time.Second); read("shared") == before {
					break
				}
				t.Errorf("the service still writes to the shared disk %v after the fencing succeeded", time.Since(fenced).Round(time.Second))
			}
		})
	}
}

func TestHungWatchdogDriverDoesNotPostponeReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isBlocked bool
		ended := make(chan struct{})
		g := &Guard{Paths: paths.Tree{Root: t.TempDir()}, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)}
		g.End = func(sbd.Message) error {
			close(ended)
			return nil
		}
		g.Watchdog = func(time.Duration) (string, error) {
			if isBlocked {
				<-ended
			}
			return "fake", nil
		}
		began := time.Now()
		g.Feed(5 * time.Second)
		isBlocked = true
		g.Feed(0)
		if took := time.Since(began); took != 5*time.Second+deviceHeadStart {
			t.Errorf("the machine was reset after %v", took)
		}
	})
}

// This test checks that the machine is not reset after the executor has exited cleanly, even if the watchdog
// device failed earlier. No peer expects a reset after a clean exit, so a later power-off must not be turned into
// a reset.
func TestNoResetAfterCleanExitWithBrokenWatchdog(t *testing.T) {
	for _, fails := range []bool{false, true} {
		t.Run(fmt.Sprint("fails=", fails), func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.advance(5*time.Second, nil, m.vouch)
				if fails {
					m.mu.Lock()
					m.timer.Stop()
					m.Watchdog = func(time.Duration) (string, error) { return "", syscall.ENODEV }
					m.mu.Unlock()
				}
				m.advance(time.Minute, nil, m.vouch)
				m.Vouch(lrmd.Standing{Left: true})
				m.stop()
				m.must(m.AwaitReset())
				m.advance(10*time.Second, nil)
			})
		})
	}
}
