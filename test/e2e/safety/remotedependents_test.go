// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// dependentAgent is the agent of a resource that needs the service. It takes three seconds to stop. It checks the
// service at the beginning of each start and at the end of each stop. If the service is not running, the agent writes
// to order.log.
const dependentAgent = `#!/bin/sh
cd @DIR@
file=dependent-${QUORATE_ROOT##*/}
check() { ls active-* >/dev/null 2>&1 || echo "$1 without the service" >>order.log; }
case $1 in
meta-data) echo '<resource-agent name="dependent"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) check start; touch "$file" ;;
stop) sleep 3; check stop; rm -f "$file" ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

// machineAgent is the agent of a fake virtual machine, node4, which takes five seconds to boot.
const machineAgent = `#!/bin/sh
cd @DIR@
file=machine-${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="machine"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start)
	echo booting >machine.log
	sleep 5
	env -i PATH="$PATH" QUORATE_ROOT=@DIR@/node4 OCF_RA_PATH=@DIR@/ocf \
		setsid @BIN@/remoted -root @DIR@/node4 -address 127.0.0.14 >>node4.log 2>&1 </dev/null &
	echo $! >"$file"
	echo running >machine.log ;;
stop)
	[ -e "$file" ] || exit 0
	kill -9 "$(cat "$file")"
	rm -rf "$file" active-node4 node4/run ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

// addDependent adds a resource on node2 that is ordered after the service.
func (c *cluster) addDependent() {
	c.write("ocf/test/dependent", 0o755, strings.ReplaceAll(dependentAgent, "@DIR@", c.dir))
	c.loadConfig(1, "primitive app ocf:test:dependent\nlocation near app inf: node2\norder needs Mandatory: svc app")
	c.awaitIdle(1)
	_, err := os.Stat(c.path("dependent-node2"))
	c.check(err)
}

// moveServiceToGuestNode adds node4 as a guest node on node1, and waits until it runs the service.
func (c *cluster) moveServiceToGuestNode() {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.write("ocf/test/machine", 0o755, strings.NewReplacer("@DIR@", c.dir, "@BIN@", c.bin).Replace(machineAgent))
	c.loadConfig(1, "primitive vm ocf:test:machine meta remote-node=node4 remote-addr=127.0.0.14\n"+
		"location host vm 100: node1\nlocation far svc 200: node4")
	c.awaitService(4)
}

// checkOrderOf checks for 15 s that the given action of the dependent resource never runs while the service is
// stopped.
func (c *cluster) checkOrderOf(action string) {
	c.t.Helper()
	lab.For(c.t, 15*time.Second, "the order holds", func() error {
		if strings.Contains(c.read("order.log"), action) {
			return fmt.Errorf("%s%s", c.read("order.log"), c.run(2, "crm_mon -1"))
		}
		return nil
	})
}

// This test checks that a dependent resource does not start after the cluster has noticed the loss of a remote
// node. The dependent resource is ordered after a service on that node. The remote node loses power while its
// connection resource is unmanaged. In the control case, the connection resource is in maintenance instead.
func TestDependentDoesNotStartAfterUnmanagedRemoteNodeIsLost(t *testing.T) {
	eachCase(t, map[string]bool{"control": false, "unmanaged": true}, func(c *cluster, unmanaged bool) {
		c.moveServiceToRemoteNode()
		c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=5s timeout=10s")
		c.addDependent()
		c.run(1, "crm resource stop app")
		c.awaitIdle(1)
		if unmanaged {
			c.run(1, "crm resource unmanage node4")
		} else {
			c.run(1, "crm resource maintenance node4 on")
		}
		c.awaitIdle(1)
		c.powerOff(4)
		c.pause(20 * time.Second) // longer than the interval and timeout of the monitor
		c.run(1, "crm resource start app")
		c.checkOrderOf("start")
	})
}

// This test checks that a dependent resource does not start while its prerequisite, an unmanaged service in a
// guest node, is down. The cluster moves the guest's virtual machine by restarting it on another host, which kills
// the service. An unrelated change causes another scheduler run while the virtual machine is booting.
func TestDependentWaitsForUnmanagedServiceInRebootingGuest(t *testing.T) {
	eachCase(t, map[string]bool{"control": false, "unmanaged": true}, func(c *cluster, unmanaged bool) {
		c.moveGuestWithDependent(unmanaged)
		lab.Until(c.t, limit, "the machine boots", c.fileContains("machine.log", "booting"))
		c.run(2, "crm_attribute --node node2 --name unrelated --update 1")
		c.checkOrderOf("start")
	})
}

// moveGuestWithDependent starts the service in a guest node. On a cluster node, it starts a resource that depends on
// the service. The function then makes the guest move by putting the guest's host in standby.
func (c *cluster) moveGuestWithDependent(unmanaged bool) {
	c.moveServiceToGuestNode()
	c.addDependent()
	if unmanaged {
		c.run(1, "crm resource unmanage svc")
		c.awaitIdle(1)
	}
	c.run(2, "crm node standby node1")
}
