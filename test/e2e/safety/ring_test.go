// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// serverHello is an nft expression that matches a TLS handshake record after a TCP header of 32 bytes.
const serverHello = "@th,256,16 0x1603"

// interruptRemoteLinkOnce drops all packets to and from the port of the remote daemon for 1.85 s. The outage begins
// just after the first packet that matches the nft expression trigger. That packet is delivered.
func (c *cluster) interruptRemoteLinkOnce(trigger string) {
	c.inNamespace("nft", `table ip test {
		set outage { type ipv4_addr; flags dynamic,timeout; timeout 1850ms; }
		chain in {
			type filter hook input priority 0;
			tcp dport 3121 ip daddr @outage drop;
			tcp sport 3121 ip saddr @outage drop;
			tcp sport 3121 `+trigger+` limit rate 1/hour burst 1 packets add @outage { ip saddr };
		}
	}`)
}

// recordFenceTargets makes the fence agent write the name of its target to fencing.log.
func (c *cluster) recordFenceTargets() {
	agent := strings.NewReplacer("@DIR@", c.Dir, "case $(cat)", "input=$(cat)\ncase $input",
		"echo fenced", `echo "$input" | grep ^nodename=`).Replace(fenceAgent)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, agent)
	}
}

// quorumDiskCluster starts two nodes with a quorum disk and watchdog fencing. Node1 runs the service and is the
// leader of the disk.
func quorumDiskCluster(t *testing.T, bin string) *cluster {
	t.Helper()
	c := newCluster(t, 2)
	c.Bin = bin
	c.write("disk", 0o600, strings.Repeat("\x00", 2<<20))
	for n := 1; n <= 2; n++ {
		c.check(os.Symlink(c.path("disk"), c.path(name(n), "disk")))
	}
	c.editNodeList([]string{"two_node: 1", "device {\nmodel: disk\nvotes: 1\ndisk {\npath: /disk\n}\n}"}, 1, 2)
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1")
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2)
	c.awaitText("node1.log", "became the leader of the quorum disk")
	c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      3")
	return c
}

// startWithServiceOnNode3 starts three nodes with power fencing, and empties the log of actions.
func (c *cluster) startWithServiceOnNode3() {
	c.recordFenceTargets()
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
}

// startWithTwoLinks is like startWithServiceOnNode3, but gives each node a second link. If the
// argument failure is not empty, it is an nft expression, and the function then drops the
// packets that match it.
func (c *cluster) startWithTwoLinks(failure string) {
	c.editRingFiles(`ring0_addr: 127.0.0.(\d+)`, "$0\nring1_addr: 127.0.1.$1", 1, 2, 3)
	c.editRingFiles("udpu", "knet", 1, 2, 3)
	c.startWithServiceOnNode3()
	if failure != "" {
		c.dropPackets(failure)
	}
	c.checkNoFencingOrStop(4 * time.Second)
}

// requireLastLinkKept reloads corosync.conf and requires the reload to be rejected. The error must say that the new
// file removes or changes every reliable link.
func (c *cluster) requireLastLinkKept() {
	c.t.Helper()
	out, err := c.try(1, "corosync-cfgtool -R")
	if err == nil || !strings.Contains(out+err.Error(), "the new file removes or changes every reliable link") {
		c.t.Fatalf("the reload was not rejected for the removed link: %v\n%s", err, out)
	}
}

const failedPortOfNode3 = "ip saddr 127.0.0.13 drop; ip daddr 127.0.0.13"

// limitBandwidth limits the rate at which each of the given nodes sends to the other nodes. The argument "queue"
// is the number of packets that can wait in each node's send queue.
func (c *cluster) limitBandwidth(rate string, queue int, nodes ...int) {
	script := "set -e\ntc qdisc add dev lo root handle 1: htb\n"
	rules := ""
	for _, n := range nodes {
		script += fmt.Sprintf("tc class add dev lo parent 1: classid 1:%d htb rate %s\n", n, rate)
		script += fmt.Sprintf("tc qdisc add dev lo parent 1:%d pfifo limit %d\n", n, queue)
		rules += fmt.Sprintf(`ip saddr 127.0.0.1%[1]d ip daddr != 127.0.0.1%[1]d meta priority set "1:%[1]d"; `, n)
	}
	c.inNamespace("sh", "-c", script+"nft 'table ip narrow { chain out { type filter hook output priority 0; "+rules+"}; }'")
}

// padConfiguration adds about the given number of kilobytes of permanent node attributes.
func (c *cluster) padConfiguration(kilobytes int) {
	var pairs strings.Builder
	for i := range kilobytes {
		fmt.Fprintf(&pairs, `<nvpair id="pad-%d" name="pad%[1]d" value="%s"/>`, i, strings.Repeat("x", 980))
	}
	c.write("pad.xml", 0o644, `<node id="1"><instance_attributes id="pad">`+pairs.String()+`</instance_attributes></node>`)
	c.run(1, "cibadmin --modify --scope nodes --xml-file "+c.path("pad.xml"))
}

// This test checks that an administrator can replace link 1 with link 2 while the port of node3 on link 0 is down. The
// cluster rejects an attempt to do so in a single reload. The error suggests using two reloads instead, and both of
// those must succeed.
func TestReplacingTheLastWorkingLinkCausesNoFencing(t *testing.T) {
	c := newCluster(t, 3)
	c.startWithTwoLinks(failedPortOfNode3)
	c.editRingFiles("ring1_addr: 127.0.1.", "ring2_addr: 127.0.2.", 1, 2, 3)
	c.requireLastLinkKept()
	c.editRingFiles(`ring2_addr: 127.0.2.(\d+)`, "$0\nring1_addr: 127.0.1.$1", 1, 2, 3)
	c.run(1, "corosync-cfgtool -R")
	c.editRingFiles(`\nring1_addr: .*`, "", 1, 2, 3)
	c.awaitOutput(1, "corosync-cfgtool -R", "Done")
	c.checkNoFencingOrStop(12 * time.Second)
}

// This test checks that no node is fenced and no service is stopped if messagingd crashes and
// restarts just after a reload of corosync.conf. The reload changes the authentication key and
// the addresses of all nodes.
func TestMessagingCrashIsHarmlessAfterKeyAndAddressesChange(t *testing.T) {
	c := newCluster(t, 3, "token: 3000")
	c.startWithServiceOnNode3()
	c.editRingFiles(`ring0_addr: 127.0.0.`, "ring0_addr: 127.0.2.", 1, 2, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 3; n++ {
		c.check(os.Remove(c.path(name(n), "etc/corosync/authkey")))
		c.write(name(n)+"/etc/corosync/authkey", 0o400, key)
	}
	c.run(1, "corosync-cfgtool -R")
	c.signalProcesses(3, "messagingd", syscall.SIGKILL)
	c.checkNoFencingOrStop(15 * time.Second)
}

// This test drops the packets that node3 sends, while node3 still receives those of its peers. Fencing is disabled, so
// only the quorum lease makes node3 stop the service before another node starts it.
func TestLeaseStopsServiceOnUnheardNodeBeforeItStartsElsewhere(t *testing.T) {
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, strings.Replace(c.read(file), "quorum {\n", "quorum {\nlease: 4000\n", 1))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)

	c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
	lab.Until(t, limit, "node1 takes over", func() error {
		_, err := os.Stat(c.path("active-node1"))
		return err
	})
	if err := c.runsOn(1)(); err != nil {
		t.Error(err)
	}
}

// This test checks that a change of the quorum disk cannot create two quorate partitions. Node2 runs the service,
// and has quorum through the vote of the old disk. Node1 restarts with a different quorum disk while it cannot
// reach node2. Node1 must not get quorum until an administrator confirms that node2 is down.
func TestChangingQuorumDiskDoesNotCreateSecondQuorum(t *testing.T) {
	c := clusterWithQuorumDisk(t, "", fenceDevice, false)
	const file = "node1/etc/corosync/corosync.conf"
	c.write("node1/other-disk", 0o600, strings.Repeat("\x00", 2<<20))
	c.write(file, 0o644, strings.Replace(c.read(file), "/quorum-disk", "/other-disk", 1))
	c.dropPackets(linkOfTwo)
	c.start(1)
	c.awaitText("node1.log", "may still use the old setting")
	c.awaitText("node1.log", "this node became the leader of the quorum disk")
	c.pause(3 * time.Second)
	out, _ := c.try(1, "corosync-quorumtool -s")
	t.Log(out)
	if !strings.Contains(out, "Quorate:          No") || c.fencings() > 0 {
		t.Fatalf("node1 has quorum or has fenced its peer; there were %d fencings", c.fencings())
	}
	c.powerOff(2)
	c.run(1, "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
	c.awaitService(1)
	_, err := os.Stat(c.path("node1/var/lib/corosync/quorum_device"))
	c.check(err)
}

// Two nodes use a quorum disk and watchdog fencing. An administrator restarts the cluster stack on node1, which was the
// leader of the disk, and stops the stack on node2 as soon as node1 runs the service again.
func TestRollingRestartWithQuorumDiskKeepsService(t *testing.T) {
	c := quorumDiskCluster(t, fakeWatchdogPrograms(t))
	c.stop(1)
	c.start(1)
	c.awaitOnline(1, 2)
	c.awaitService(1)
	c.stop(2)
	lab.For(t, 12*time.Second, "the service keeps running", func() error { return errors.Join(c.runsOn(1)(), c.resetOf(1)) })
}

// The monitor of a healthy service sets a transient attribute while the ring waits for a lost node. The wait is longer
// than the monitor's timeout, and must not make the monitor fail.
func TestLossOfAnotherNodeDoesNotFailAMonitorThatSetsAnAttribute(t *testing.T) {
	c := newCluster(t, 3, "token: 10000")
	c.addToServiceAgent(`[ $1 = monitor ] && "$QUORATE_PROGRAM" attrd_updater -n healthy -v 1`)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+" op monitor interval=1s timeout=8s\nlocation home svc 100: node1")
	c.awaitService(1)
	c.awaitOutput(1, "attrd_updater -Q -n healthy", `value="1"`)
	c.dropPackets("ip daddr 127.0.0.13") // A machine without power does not answer with ICMP errors.
	c.powerOff(3)
	c.awaitText("fencing.log", "fenced")
	c.pause(3 * time.Second)
	c.wantNoInstanceStopped()
}

// Five nodes with the default timeouts can each send 4 Mbit/s, and the CIB has about 200 KB. The CIB daemon of the idle
// node3 crashes. The transfer of the CIB must disturb nothing, and a later failure of the service must be recovered.
func TestSlowCIBTransferDoesNotCauseFencing(t *testing.T) {
	nodes := []int{1, 2, 3, 4, 5}
	c := newCluster(t, len(nodes))
	c.start(nodes...)
	c.awaitOnline(nodes...)
	c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node1")
	c.awaitService(1)
	c.padConfiguration(200)
	c.awaitIdle(1)
	c.limitBandwidth("4mbit", 1000, nodes...)
	c.pause(3 * time.Second)
	c.signalProcesses(3, "cibd", syscall.SIGKILL)
	c.checkNoFencingOrStop(25 * time.Second)
	c.wantRecoveryOfKilledService(1)
}

// This test interrupts the move of a remote connection with a short network outage, which begins just after the remote
// daemon has sent its part of the TLS handshake. The outage must not disturb the remote node.
func TestRemoteNodeSurvivesOutageDuringHandshake(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1, 2, 3)
	c.startRemotedOnNode4()
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=5s\n"+
		service+" op monitor interval=1s\nlocation far svc 200: node4\nlocation holder node4 100: node1")
	c.awaitService(4)
	c.awaitIdle(1)
	c.interruptRemoteLinkOnce(serverHello)
	c.loadConfig(1, "location other node4 200: node2")
	c.checkNoFencingOrStop(12 * time.Second)
	c.wantRecoveryOfKilledService(4)
}
