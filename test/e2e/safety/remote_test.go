// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file use a real remote daemon, node4, and real TCP connections to it.

// A remoteStep is one step of a scenario. At the beginning of a scenario in runRemoteScenarios, the service runs
// on the remote node node4, and node2 runs the connection to node4.
type remoteStep func(*cluster)

func configures(text string) remoteStep {
	return func(c *cluster) {
		c.loadConfig(1, text)
		c.pause(1500 * time.Millisecond)
	}
}

func runsTool(line string) remoteStep {
	return func(c *cluster) {
		c.run(1, line)
		c.pause(2 * time.Second)
	}
}

func signalsRemote(sig syscall.Signal) remoteStep {
	return func(c *cluster) {
		c.signalProcesses(4, "remoted", sig)
		c.pause(5 * time.Second)
	}
}

func startsRemote(c *cluster) {
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.pause(time.Second)
}

func startsSecondMachine(c *cluster) {
	c.write("node5/etc/pacemaker/authkey", 0o600, c.read("node4/etc/pacemaker/authkey"))
	c.spawn(5, "remoted", "-root", c.path("node5"), "-address", "127.0.0.15")
}

func cyclesPower(c *cluster) {
	c.powerOff(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
}

var (
	beginsMaintenance = configures("property maintenance-mode=true")
	endsMaintenance   = configures("property maintenance-mode=false")
	readdresses       = configures("primitive node4 ocf:pacemaker:remote params server=127.0.0.15")
	refreshesAll      = runsTool("crm resource refresh")
	stopsRemote       = signalsRemote(syscall.SIGTERM)
)

// runRemoteScenarios runs each scenario on its own cluster. It fails the test if a second copy of the service
// starts before node4 has been fenced.
func runRemoteScenarios(t *testing.T, scenarios map[string][]remoteStep) {
	t.Parallel()
	for title, steps := range scenarios {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), `start) touch "$file"`,
				`start) touch "$file"; set -- active*-node*; [ $# = 1 ] || grep -qs node4 fencing.log || echo "$@" >>twice.log`, 1))
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "location holder node4 100: node2")
			c.awaitIdle(1)
			defer func() {
				out, _ := c.try(1, "crm_mon -1r --exclude=summary,fencing")
				t.Logf("active on %v, fenced %q\n%s", c.activeNodes(), c.read("fencing.log"), out)
			}()
			for _, step := range steps {
				step(c)
			}
			c.pause(5 * time.Second)
			if log := c.read("twice.log"); log != "" {
				t.Errorf("the service ran twice: %s", log)
			}
			if log := c.read("order.log"); log != "" {
				t.Errorf("the order was broken: %s", log)
			}
		})
	}
}

// This test checks that a remote node is fenced only if its outage lasts longer than the timeout of the connection's
// monitor. The monitor itself runs only at the beginning.
func TestRemoteNodeIsFencedOnlyAfterItsTimeout(t *testing.T) {
	runScript(t, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=1h timeout=15s\n"+
		"location holder node4 100: node3\n"+tracedService+"location far svc 200: node4"+
		"|drop ip daddr 127.0.0.14|sleep 14|heal|sleep 10|never fencing|never stop svc"+
		"|drop ip daddr 127.0.0.14|event fenced node4")
}

// This test checks that the service of an unreachable remote node does not start elsewhere before that node is fenced,
// even if the connection's monitor asks only for a stop. The service keeps running on the remote node.
func TestUnreachableRemoteNodeIsFencedBeforeRecovery(t *testing.T) {
	runRemoteScenarios(t, map[string][]remoteStep{"on-fail=stop": {
		configures(explicitConnection + "op monitor interval=2s timeout=4s on-fail=stop"),
		func(c *cluster) {
			c.awaitIdle(1)
			c.dropPackets("ip daddr 127.0.0.14")
			c.pause(10 * time.Second)
		},
	}})
}

// This test checks that the service of a remote node does not run twice after the node's address has been changed to
// that of another machine. The cluster erases or loses the operation history, which contained the old address, while
// the service still runs on the old machine.
func TestNewRemoteAddressDoesNotDuplicateService(t *testing.T) {
	reachesSecondMachine := func(c *cluster) {
		c.awaitText("fencing.log", "node4")
		c.powerOff(4)
		c.awaitIdle(1)
		c.run(1, "crm_resource --cleanup -r node4")
		c.awaitService(5)
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"refresh":    {startsSecondMachine, beginsMaintenance, readdresses, refreshesAll, endsMaintenance},
		"cold start": {startsSecondMachine, beginsMaintenance, readdresses, cyclesPower, endsMaintenance, reachesSecondMachine},
	})
}

// This test checks that a service does not run twice if its remote daemon restarts in maintenance mode. The restart
// erases the daemon's operation history, and a change of the configuration keeps an ordinary probe from finding the
// service.
func TestClearedRemoteHistoryDoesNotDuplicateService(t *testing.T) {
	across := func(change string) []remoteStep {
		return []remoteStep{beginsMaintenance, configures(change), stopsRemote, startsRemote, endsMaintenance}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"new parameter": across(service + "2"),
		"no discovery":  across("location far svc resource-discovery=never 1: node4"),
	})
}

// This test checks that a fenced remote node stays cut off from its disks, although its connection resource does not
// exist at the time of the fencing. An administrator makes the service on node4 unmanaged, and deletes the connection.
// When the service is managed again, the cluster cuts node4 off and recovers the service on node1. The administrator
// adds the connection again, and later restarts the cluster. The old copy of the service still runs on node4.
func TestRemoteNodeWithDeletedConnectionStaysFenced(t *testing.T) {
	c := remoteFabricCluster(t, false)
	for _, line := range []string{
		"crm resource unmanage svc", "crm resource stop node4", "crm_resource --delete -r node4 -t primitive",
	} {
		c.run(1, line)
		c.awaitIdle(1)
	}
	c.run(1, "crm resource manage svc")
	c.awaitCreation("active-node1")
	c.awaitIdle(1)
	c.loadConfig(1, explicitConnection)
	c.awaitIdle(1)
	c.write("ports.log", 0o644, "")
	c.stop(3, 2, 1)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
	c.checkNode4IsNotUnfencedUnderOldCopy()
}

// listeningAgent manages a fake database that logs its notifications, and the end of each promotion. A promotion waits
// as long as the file "hold-promote" exists.
const listeningAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="listening"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node ;;
stop) rm -f active-$node promoted-$node ;;
promote)
	while [ -e hold-promote ]; do touch promoting; sleep 0.1; done
	touch promoted-$node
	echo "promoted $node" >>events.log ;;
demote) rm -f promoted-$node ;;
notify) echo "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation $node" >>events.log ;;
monitor)
	[ -e active-$node ] || exit 7
	[ -e promoted-$node ] && exit 8 ;;
esac
exit 0
`

// beginPromotion starts a database on node1, node3 and node4, and waits until its promotion on a node is running.
func (c *cluster) beginPromotion(node int) {
	c.write("ocf/test/listening", 0o755, strings.ReplaceAll(listeningAgent, "@DIR@", c.Dir))
	c.loadConfig(1, "primitive svc ocf:test:listening op promote interval=0 timeout=120s\n"+
		"clone db svc meta promotable=true notify=true\nlocation away db -inf: node2")
	c.awaitCreation("active-node4")
	c.awaitIdle(1)
	c.write("events.log", 0o644, "")
	c.write("hold-promote", 0o644, "")
	c.run(1, "crm_attribute -l reboot -n master-svc -v 100 -N "+name(node))
	c.awaitCreation("promoting")
}

// finishPromotion lets the promotion end, and checks that the given instances are notified of it, but only afterward.
func (c *cluster) finishPromotion(node int, listeners ...int) {
	c.check(os.Remove(c.path("hold-promote")))
	c.awaitCreation("promoted-" + name(node))
	c.awaitIdle(1)
	c.pause(3 * time.Second)
	events := c.read("events.log")
	before, after, _ := strings.Cut(events, "promoted "+name(node))
	if strings.Contains(before, "post-promote") {
		c.t.Errorf("the promotion was announced before it had ended:\n%s", events)
	}
	for _, n := range listeners {
		if !strings.Contains(after, "post-promote "+name(n)) {
			c.t.Errorf("%s was not notified after the promotion:\n%s", name(n), events)
		}
	}
}

// This test checks that a replica on a remote node is notified of a promotion elsewhere, although the connection's
// holder is put in standby while the promotion runs.
func TestStandbyOfHolderDoesNotDropANotification(t *testing.T) {
	c := newHolderCluster(t, "token: 5000")
	c.beginPromotion(3)
	c.run(1, "crm node standby node2")
	c.pause(8 * time.Second)
	c.finishPromotion(3, 1, 3, 4)
}

// clusterWithConvertedNode4 returns a cluster whose service runs on the remote node node4, which used to be a cluster
// node. Node4 has started its messaging daemon again before its node entry was deleted from the CIB, so the machine is
// both a remote node and a member of the ring.
func clusterWithConvertedNode4(t *testing.T) *cluster {
	c := newCluster(t, 4)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.Dir))
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.startWithSeparateDaemon(4, "messagingd")
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, fenceDevice+service+"\nlocation far svc rule 200: #uname eq node4")
	c.awaitService(4)
	c.awaitIdle(1)
	c.signal(4, strings.TrimPrefix(allDaemons, "messagingd,"), syscall.SIGTERM)
	c.signal(4, "messagingd", syscall.SIGTERM)
	c.awaitService(1, 2, 3)
	c.pause(4 * time.Second) // Wait until the transient attributes of node4 have expired.
	c.startDaemons(4, "messagingd")
	c.awaitOutput(1, "corosync-quorumtool -l", "node4")
	c.run(1, "crm configure delete node4")
	c.startRemotedOnNode4()
	c.loadConfig(1, remoteNode4)
	c.awaitService(4)
	c.checkAtMostOneInstance(3 * time.Second)
	return c
}

// This test checks that a service is stopped on a remote node before it moves away, even if the former cluster node of
// that name is still in the ring.
func TestServiceCanLeaveRemoteNodeNamedAfterAClusterNode(t *testing.T) {
	c := clusterWithConvertedNode4(t)
	c.run(1, "crm_resource --move --resource svc --node node1")
	c.awaitCreation("active-node1")
	c.checkAtMostOneInstance(3 * time.Second)
}

// This test checks that a lost remote node is fenced, even if the former cluster node of that name is still in the ring.
func TestRemoteNodeNamedAfterAClusterNodeCanBeFenced(t *testing.T) {
	c := clusterWithConvertedNode4(t)
	c.dropPackets("ip daddr 127.0.0.14 ip protocol tcp")
	lab.Until(t, limit, "the service starts on a cluster node", func() error {
		if !slices.ContainsFunc(c.activeNodes(), func(node string) bool { return node != "node4" }) {
			return errors.New("no cluster node runs the service")
		}
		return nil
	})
	if c.fencings() == 0 {
		t.Errorf("the remote node was not fenced, and the service runs on %v", c.activeNodes())
	}
}
