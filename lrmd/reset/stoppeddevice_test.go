// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// startPCIWatchdogGuest boots the same virtual machine as the hungReboot script, but with an emulated PCI watchdog and
// healthy disks. The steps argument holds shell commands for the machine to run. The function returns once those
// commands have isolated the node from the ring.
func startPCIWatchdogGuest(t *testing.T, steps string) (read func(string) string) {
	tier.RequireFull(t)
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

// This test cuts a node off from the cluster just after the node's watchdog has failed. The executor must reset the
// node. The node has announced in the CIB that it will reset itself if it is cut off. The network fails before the node
// can withdraw that announcement, so its peers still expect a reset.
func TestExecutorResetsIsolatedNodeAfterWatchdogFailure(t *testing.T) {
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

// This test checks that a node is not reset if it is cut off from the cluster long after its watchdog has failed. The
// node initially announces in the CIB that it will reset itself if it is cut off. After the watchdog fails, the node
// has time to withdraw that announcement, so no peer expects a reset.
func TestIsolatedNodeIsNotResetIfPeersKnowItsWatchdogIsBroken(t *testing.T) {
	read := startPCIWatchdogGuest(t, "cd /sys/bus/pci/drivers/i6300*; echo 0000* >unbind; sleep 15; isolate; sleep 10; echo survived")
	if <-time.After(20 * time.Second); !strings.Contains(read("console"), "survived") {
		t.Error("the node was reset")
	}
}

// This test checks that the executor's timer resets the machine even if the last attempt to feed the watchdog
// failed. The watchdog device stops counting down, and the controller's next feed returns an error. The controller
// then stops feeding the watchdog, as it would after a network partition.
func TestExecutorResetsMachineAfterFailingToFeedWatchdog(t *testing.T) {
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
