// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// forcedReboot is a shell fragment that is inserted into the buildSystemdGuest script to modify the virtual
// machine. It replaces the machine's resource with an IP address. It also makes the machine reboot while the whole
// cluster stack is healthy, as "systemctl reboot --force" would. During the reboot, a slow shutdown hook records
// whether the address still answers pings.
const forcedReboot = `
sed -i 's/^kill -39.*/echo forcing the reboot >\/dev\/ttyS0; kill -49 1/' admin
sed -i -e 's,^start).*,start) touch /run/db; ip addr add 192.0.2.10/32 dev lo ;;,' usr/lib/ocf/resource.d/test/db
echo "$SETTING" >>etc/systemd/system.conf
mkdir -p lib/systemd/system-shutdown
cat >lib/systemd/system-shutdown/slow <<'END'
#!/bin/sh
echo "late shutdown, watchdog timeout $(cat /sys/class/watchdog/watchdog0/timeout)" >/dev/ttyS0
while ping -c1 192.0.2.10; do dd if=/proc/uptime of=/dev/vda conv=fsync; sleep 1; done >/dev/null 2>&1
END
chmod +x lib/systemd/system-shutdown/slow
find . |`

// This test checks SBD fencing of a node that is in the middle of a forced reboot. The node must be down by the
// time the fencing succeeds. A forced reboot does not stop the resources, so the watchdog has to reset the node.
func TestWatchdogResetsNodeDuringForcedReboot(t *testing.T) {
	tier.RequireFull(t)
	for title, setting := range map[string]string{"defaults": "", "control": "RebootWatchdogSec=0"} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			m := machine{t: t}
			shell, read := guestDirectory(t, "WAIT=0", "ONFAIL=fence", "SETTING="+setting)
			m.must(shell(strings.Replace(buildSystemdGuest, "\nfind . |", forcedReboot, 1), "").Wait())
			shell(systemdGuest, "")
			m.must(shell("for i in {1..300}; do grep -qs 'Sending SIGTERM' console && exit; sleep 1; done; false", "").Wait())
			<-time.After(15 * time.Second) // The command "crm cluster init sbd" configures a delay of up to 15 s.
			m.must(shell("$BIN/quorate ocf fence_quorate_sbd", "plug=one\naction=reboot\n").Wait())
			fenced := time.Now()
			for range 3 {
				before := read("shared")
				if <-time.After(10 * time.Second); read("shared") != before {
					t.Errorf("the address still answers %v after the fencing succeeded", time.Since(fenced).Round(time.Second))
				}
			}
		})
	}
}
