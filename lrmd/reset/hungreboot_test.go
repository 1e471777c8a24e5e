// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// hungReboot is a shell fragment that is inserted into the buildSystemdGuest script. It adds a SCSI disk to the
// virtual machine. Once that disk hangs, the machine runs the commands in $STEPS. Those commands can call the
// shell function "isolate", which freezes messagingd to take the node out of the ring. The function then waits
// until the watchdog is no longer being fed.
const hungReboot = `
(cd $TREE; find lib/modules | grep -E '/(ipmi_(si|msghandler|watchdog)|virtio_scsi|scsi_(mod|common)|sd_mod|t10-pi|crc(64.*|.*t10dif.*))\.ko' |
	xargs cp --parents -t $OLDPWD)
sed -i "s/softdog virtio_pci/$DOG virtio_pci crct10dif_generic crc64_rocksoft_generic virtio_scsi sd_mod/" init
sed -i '/^kill -39/d' admin
cat >>admin <<'END'
exec >/dev/ttyS0 2>&1
due() { cat /run/quorate-watchdog-deadline; }
isolate() {
	kill -STOP $(cat /sys/fs/cgroup/system.slice/quorate-messagingd.service/cgroup.procs)
	while was=$(due); sleep 1.2; [ "$was" != "$(due)" ]; do :; done
	echo "isolated at $(cat /proc/uptime), deadline $was"
}
echo ready for the fault; sleep 4
END
echo "$STEPS; sleep 600" >>admin
find . |`

const hungRebootDevices = ` -device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc -device virtio-scsi ` +
	`-drive if=none,id=d,format=raw,file=nbd:unix:nbd:exportname=d -device scsi-hd,drive=d`

// This test checks that a node with watchdog fencing is down once stonith-watchdog-timeout has passed, even if the
// node's reboot hangs. When a reboot begins, Linux stops the watchdog or extends its timeout. Linux then waits for
// each disk, and all processes keep running during that wait.
func TestWatchdogFencingWorksIfRebootHangs(t *testing.T) {
	tier.RequireFull(t)
	for title, tc := range map[string]struct{ driver, steps string }{
		"softdog":         {"softdog", "isolate; reboot -fn"},
		"ipmi":            {"ipmi_si ipmi_watchdog", "reboot -fn & sleep 5; isolate"},
		"control softdog": {"softdog", "isolate"},
		"control ipmi":    {"ipmi_si ipmi_watchdog", "isolate"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			m := machine{t: t}
			shell, read := guestDirectory(t, "WAIT=10s", "ONFAIL=fence", "DOG="+tc.driver, "STEPS="+tc.steps)
			await := func(condition string) {
				m.must(shell("for i in {1..300}; do "+condition+" && exit; sleep 1; done; false", "").Wait())
			}
			m.must(shell(strings.Replace(buildSystemdGuest, "\nfind . |", hungReboot, 1)+"\ntruncate -s 2M ../other", "").Wait())
			storage := shell(fmt.Sprintf(qemuStorage, "other"), "nbd_server_start unix:nbd\nnbd_server_add -w d\n")
			await("test -S nbd")
			shell(systemdGuest+hungRebootDevices, "")
			await("grep -qs 'ready for the fault' console")
			m.must(storage.Process.Signal(syscall.SIGSTOP))
			await("grep -qs 'isolated at' console")
			if read("shared") == "" {
				t.Fatal("the service never ran")
			}
			isolated := time.Now()
			<-time.After(20 * time.Second) // A peer would wait for only 10 s after the node has left the ring.
			for range 3 {
				before := read("shared")
				if <-time.After(10 * time.Second); read("shared") == before {
					break
				}
				t.Errorf("the service still writes to the shared disk %v after the last feed", time.Since(isolated).Round(time.Second))
			}
		})
	}
}
