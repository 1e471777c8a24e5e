// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// namedAgent is an agent for any number of fake services. The file RESOURCE-NODE exists while a service runs. A
// stop takes as many seconds as the parameter "stop_time" says. The file steps.log shows when each stop begins and ends.
const namedAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
file=$OCF_RESOURCE_INSTANCE-$node
case $1 in
meta-data) echo '<resource-agent name="named"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch "$file" ;;
stop)
	echo "stopping $file" >>steps.log
	sleep "${OCF_RESKEY_stop_time:-0}"
	rm -f "$file"
	echo "stopped $file" >>steps.log ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

func (c *cluster) installNamedAgent() {
	c.write("ocf/test/named", 0o755, strings.ReplaceAll(namedAgent, "@DIR@", c.dir))
}

// This test checks the order in which a node stops a group after losing quorum. The group's last member is unmanaged,
// but the managed members must still stop in order. Fencing is disabled. The administrator has refreshed the first
// member long before the outage.
func TestIsolatedNodeKeepsOrderBelowUnmanagedMember(t *testing.T) {
	withControl(t, func(t *testing.T, refreshes bool) {
		c := newCluster(t, 3)
		c.installNamedAgent()
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, noFencing+"primitive disk ocf:test:named\nprimitive db ocf:test:named\nprimitive web ocf:test:named\n"+
			"group all disk db web\nlocation home all 100: node3")
		c.awaitCreation("web-node3")
		c.awaitIdle(1)
		if refreshes {
			c.run(1, "crm_resource --refresh --force -r disk")
			c.awaitIdle(1)
		}
		c.run(1, "crm_resource -r web --meta -p is-managed -v false")
		c.awaitIdle(1)
		c.isolateNode3()
		lab.Until(t, limit, "the disk stops", c.fileContains("steps.log", "stopped disk-node3"))
		steps := c.read("steps.log")
		if before, _, _ := strings.Cut(steps, "stopping disk-node3"); !strings.Contains(before, "stopped db-node3") {
			t.Errorf("the disk was stopped under the database:\n%s", steps)
		}
	})
}

// busyStopConfig returns a database that depends on a disk and stops quickly, and some resources that stop
// slowly. No stop exceeds its timeout.
func busyStopConfig(slowCount int) string {
	config := "primitive disk ocf:test:named\n" +
		"primitive db ocf:test:named params stop_time=2 op stop timeout=5s op monitor interval=10s op monitor interval=20s\n" +
		"order below Mandatory: disk db\ncolocation together inf: db disk\nlocation home disk 100: node3"
	for i := range slowCount {
		config += fmt.Sprintf("\nprimitive vm%d ocf:test:named params stop_time=15 op stop timeout=60s"+
			"\nlocation l%[1]d vm%[1]d 100: node3", i)
	}
	return config
}

// This test checks that a node without a DC stops all its resources, even if one stop has to wait in the executor's
// queue for longer than twice its timeout. Fencing is disabled, and a daemon of node3 stays down.
func TestQueuedStopDoesNotLeavePrerequisiteRunning(t *testing.T) {
	slots := max(4, 2*runtime.NumCPU())
	for _, daemon := range []string{"cibd", "messagingd"} {
		for title, count := range map[string]int{"control": slots - 1, "full": slots} {
			t.Run(daemon+"/"+title, func(t *testing.T) {
				c := newCluster(t, 3)
				c.installNamedAgent()
				c.start(1, 2)
				c.awaitOnline(1, 2)
				c.startWithSeparateDaemon(3, daemon)
				c.awaitOnline(1, 2, 3)
				c.loadConfig(1, noFencing+busyStopConfig(count))
				c.awaitCreation("db-node3")
				c.awaitIdle(1)
				c.signal(3, daemon, syscall.SIGTERM)
				lab.Until(t, limit, "the database stops", c.fileContains("steps.log", "stopped db-node3"))
				c.pause(40 * time.Second)
				if c.hasFile("disk-node3") {
					t.Errorf("the disk still runs on node3; it also runs on another node: %v\n%s\n%s",
						c.hasFile("disk-node1") || c.hasFile("disk-node2"), c.read("steps.log"), c.run(1, "crm_mon -1"))
				}
			})
		}
	}
}
