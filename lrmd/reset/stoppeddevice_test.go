// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startPCIWatchdogGuest boots the guest of hungReboot with an emulated PCI watchdog and healthy disks. It returns once
// the steps have isolated the node.
func startPCIWatchdogGuest(t *testing.T, steps string) (read func(string) string) {
	if os.Getenv("QUORATE_QEMU") == "" {
		t.Skip("set QUORATE_QEMU and QUORATE_SAFETY")
	}
	t.Parallel()
	m := machine{t: t}
	shell, read := guestDirectory(t, "WAIT=10s", "ONFAIL=fence", "DOG=i6300esb", "STEPS="+steps)
	run := func(script, input string) { m.must(shell(script, input).Wait()) }
	run(strings.Replace(buildSystemdGuest, "\nfind . |", strings.Replace(hungReboot, "|virtio_scsi", "|i6300esb|virtio_scsi", 1), 1), "")
	shell(systemdGuest+" -device i6300esb", "")
	run("for i in {1..200}; do grep -qs 'isolated at' console && exit; sleep 1; done; false", "")
	if read("shared") == "" {
		t.Fatal("the service never ran")
	}
	return read
}

// A node that is cut off just after its watchdog has failed cannot retract its record, so lrmd must reset it.
func TestExecutorEndsAnIsolatedNodeWhoseWatchdogFailed(t *testing.T) {
	const remove = "cd /sys/bus/pci/drivers/i6300*; echo 0000* >unbind"
	for title, steps := range map[string]string{
		"before the isolation":        remove + "; sleep 1; isolate",
		"control after the isolation": "isolate; " + remove + "; echo removed",
	} {
		t.Run(title, func(t *testing.T) {
			read := startPCIWatchdogGuest(t, steps)
			<-time.After(25 * time.Second)
			before := read("shared")
			if <-time.After(10 * time.Second); read("shared") != before {
				t.Error("the service still writes to the shared disk 25 s after the isolation")
			}
		})
	}
}

// Once a node has retracted its record, no peer expects a reset.
func TestNodeSurvivesIfItsWatchdogFailedLongBeforeItsIsolation(t *testing.T) {
	read := startPCIWatchdogGuest(t, "cd /sys/bus/pci/drivers/i6300*; echo 0000* >unbind; sleep 15; isolate; sleep 10; echo survived")
	if <-time.After(20 * time.Second); !strings.Contains(read("console"), "survived") {
		t.Error("the node was reset")
	}
}

// The device stops, and the last feed before a partition reports that.
func TestFailedFeedKeepsTheResetTimer(t *testing.T) {
	for title, fault := range map[string]error{"error": syscall.ENODEV, "control": nil} {
		t.Run(title, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.advance(5*time.Second, nil, m.feed)
				m.mu.Lock()
				m.timer.Stop()
				m.Watchdog = func(time.Duration) (string, error) { return "", fault }
				m.mu.Unlock()
				m.feed()
				m.advance(time.Minute, "reset")
			})
		})
	}
}
