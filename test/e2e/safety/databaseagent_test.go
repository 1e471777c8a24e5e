// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// replicatingAgent manages a fake database that follows two habits of the pgsql agent. First, it rejects a call that
// lacks the meta-attributes of a promotable clone, and a stop then reports success without stopping anything. Second,
// the primary's monitor records the state of node1's replica in a permanent attribute, and retries until that works.
const replicatingAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
attribute() { "$QUORATE_PROGRAM" crm_attribute "$@"; }
echo "$1 $node" >>actions.log
if [ "$1" = meta-data ]; then
	echo '<resource-agent name="replicating"><version>1.1</version><parameters/><actions/></resource-agent>'
	exit 0
fi
if [ -z "$OCF_RESKEY_CRM_meta_master_max" ]; then
	echo "$1 $node" >>rejected.log
	case $1 in stop) exit 0 ;; monitor) exit 7 ;; *) exit 6 ;; esac
fi
case $1 in
start) touch active-$node; attribute -p -v 1${node#node} ;;
stop) rm -f active-$node promoted-$node ;;
promote) touch promoted-$node ;;
demote) rm -f promoted-$node ;;
monitor)
	[ -e active-$node ] || exit 7
	[ -e promoted-$node ] || exit 0
	state=connected
	[ -e active-node1 ] || state=disconnected
	until [ "$(attribute -l forever -N node1 -n replica -G -q)" = $state ]; do
		attribute -l forever -N node1 -n replica -v $state 2>>refusals.log || sleep 1
	done
	exit 8 ;;
esac
`

// startReplicatedDatabase runs replicatingAgent on three nodes, and waits until node3 is the primary.
func (c *cluster) startReplicatedDatabase(fencing string) {
	c.write("ocf/test/replicating", 0o755, strings.ReplaceAll(replicatingAgent, "@DIR@", c.dir))
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fencing+"primitive svc ocf:test:replicating op monitor interval=2s op monitor interval=3s role=Promoted\n"+
		"clone db svc meta promotable=true")
	c.awaitCreation("promoted-node3")
	c.awaitOutput(3, "crm_attribute -l forever -N node1 -n replica -G -d unset", "value=connected")
	c.awaitIdle(1)
}

// This test checks that a node without a CIB still tells an agent that its resource is a promotable clone. The cibd of
// node3 is down when its controller restarts, and the administrator then stops the node's stack. In the control case,
// the controller does not restart, so it still has a copy of the CIB.
func TestStopWithoutACIBPassesTheCloneAttributes(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 5000")
		c.start(1, 2)
		c.startWithSeparateDaemon(3, "cibd")
		c.startReplicatedDatabase(noFencing)
		c.signal(3, "cibd", syscall.SIGTERM)
		if faulty {
			for _, pid := range bare.Processes(c.path(name(3)), "crmd") {
				c.check(syscall.Kill(pid, syscall.SIGKILL))
			}
			c.pause(2 * time.Second)
		}
		c.signal(3, strings.Replace(allDaemons, "cibd,", "", 1), syscall.SIGTERM)
		c.awaitCreation("promoted-node2")
		if c.hasFile("promoted-node3") {
			t.Errorf("node2 and node3 are both promoted; calls without clone attributes: %q", c.read("rejected.log"))
		}
	})
}

// This test checks that a full CIB disk does not stop a healthy primary. The administrator puts the node of a replica
// in standby, and the primary's monitor has to record that in a permanent attribute. In the control case, the disk has
// room.
func TestFullCIBDiskDoesNotFailAMonitorThatSetsAPermanentAttribute(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 5000")
		c.smallCIBDisks(3)
		c.start(1, 2, 3)
		c.startReplicatedDatabase(fenceDevice)
		if faulty {
			c.fillCIBDisks(3)
		}
		c.run(1, "crm node standby node1")
		lab.Until(t, limit, "the replica on node1 stops", c.fileContains("actions.log", "stop node1"))
		c.pause(35 * time.Second)
		if strings.Contains(c.read("actions.log"), "demote node3") {
			refusal, _, _ := strings.Cut(c.read("refusals.log"), "\n")
			t.Errorf("the healthy primary was demoted after %q:\n%s", refusal, c.run(2, "crm_mon -1f"))
		}
	})
}
