// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// newHolderCluster starts three cluster nodes and the remote node node4. Node1 is the DC, and node2 holds the
// connection, which has the monitor that the guide to remote nodes recommends.
func newHolderCluster(t *testing.T, totem ...string) *cluster {
	c := startWithRemoteDaemon(t, (*cluster).startRemotedOnNode4, totem...)
	c.loadConfig(1, fenceDevice+explicitConnection+"reconnect_interval=10s op monitor interval=30s timeout=10s\n"+
		"location holder node4 100: node2")
	c.awaitIdle(1)
	return c
}

// startWithRemoteDaemon starts three cluster nodes with node1 as the DC, and a remote daemon that has no connection yet.
func startWithRemoteDaemon(t *testing.T, startRemote func(*cluster), totem ...string) *cluster {
	c := newCluster(t, 3, totem...)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1)
	startRemote(c)
	c.awaitFirstDC()
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	return c
}

// holdMonitor waits until a monitor on node4 is about to call a cluster tool, applies a fault, and lets the monitor
// continue.
func (c *cluster) holdMonitor(fault func()) {
	c.write("hold-node4", 0o644, "")
	c.awaitCreation("held-node4")
	fault()
	c.check(os.Remove(c.path("hold-node4")))
}

// scoringAgent manages a fake database that follows a habit of the redis agent. The monitor reads the instance's
// promotion score. If it gets none, it sets a score of 100 plus the number of connected clients, and still reports
// success. The file clients-NODE holds the number of clients, which is 1 by default.
const scoringAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
score() { "$QUORATE_PROGRAM" crm_attribute -N $node -p "$@" 2>>tools.log; }
echo "$1 $node" >>actions.log
case $1 in
meta-data) echo '<resource-agent name="scoring"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node; if [ $node = node1 ]; then score -v 102; else score -v 101; fi ;;
stop) rm -f active-$node promoted-$node; score -D ;;
promote) touch promoted-$node ;;
demote) rm -f promoted-$node ;;
monitor)
	[ -e active-$node ] || exit 7
	while [ -e hold-$node ]; do touch held-$node; sleep 0.1; done
	[ -n "$(score -G -q)" ] || score -v $((100 + $(cat clients-$node 2>/dev/null || echo 1)))
	[ -e promoted-$node ] && exit 8 ;;
esac
exit 0
`

// This test checks that the loss of a connection's holder does not demote a healthy primary on another node. The monitor
// of the replica on the remote node reads its promotion score just after the loss. In the control case, the lost node
// holds no connection.
func TestLossOfHolderDoesNotHideAScoreFromAMonitor(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHolderCluster(t)
		c.write("ocf/test/scoring", 0o755, strings.ReplaceAll(scoringAgent, "@DIR@", c.dir))
		c.loadConfig(1, "primitive svc ocf:test:scoring op monitor interval=5s timeout=60s "+
			"op monitor interval=6s timeout=60s role=Promoted\nclone db svc meta promotable=true\n"+
			"location first db role=Promoted -inf: node2\nlocation second db role=Promoted -inf: node3")
		c.awaitCreation("active-node4")
		c.awaitIdle(1)
		c.awaitCreation("promoted-node1")
		c.write("clients-node4", 0o644, "20")
		c.write("actions.log", 0o644, "")
		lost := 3
		if faulty {
			lost = 2
		}
		c.holdMonitor(func() {
			c.dropPackets("ip daddr 127.0.0.1" + strings.TrimPrefix(name(lost), "node"))
			c.signalProcesses(lost, "", syscall.SIGSTOP) // A machine without power does not close its connections.
		})
		c.awaitText("fencing.log", name(lost))
		c.pause(15 * time.Second)
		if strings.Contains(c.read("actions.log"), "demote node1") {
			t.Errorf("the healthy primary on node1 was demoted after %q:\n%s", c.read("tools.log"), c.run(1, "crm_mon -1fA"))
		}
	})
}

// This test checks that a crash of cibd on a connection's holder does not restart a healthy service on the remote node.
// Like that of an unpromoted galera instance, the service's monitor reads a transient attribute. In the control case, cibd
// crashes on a node that holds no connection.
func TestCrashOfHoldersCIBDaemonDoesNotFailARemoteMonitor(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHolderCluster(t, "token: 5000")
		c.addToServiceAgent(`node=${QUORATE_ROOT##*/}
state() { "$QUORATE_PROGRAM" crm_attribute -N $node -l reboot -n last-committed "$@" 2>>tools.log; }
[ $1 = start ] && state -v 1
if [ $1 = monitor ] && [ -e "$file" ]; then
	while [ -e hold-$node ]; do touch held-$node; sleep 0.02; done
	[ -n "$(state -G -q)" ] || exit 7
fi`)
		c.loadConfig(1, service+" op monitor interval=2s\nlocation far svc 200: node4")
		c.awaitService(4)
		c.awaitIdle(1)
		crashed := 3
		if faulty {
			crashed = 2
		}
		c.holdMonitor(func() { c.signalProcesses(crashed, "cibd", syscall.SIGKILL) })
		c.pause(15 * time.Second)
		if strings.Contains(c.read("actions.log"), "stop node4") {
			t.Errorf("the healthy service was stopped after %q:\n%s", c.read("tools.log"), c.run(1, "crm_mon -1f"))
		}
	})
}
