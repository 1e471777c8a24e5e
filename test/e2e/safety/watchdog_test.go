// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// checkOneSurvivor waits until the service runs on node1. It powers off node2 as soon as node2's log shows that
// the watchdog would reset the node. The test fails if node1 is reset or if the service runs twice.
func (c *cluster) checkOneSurvivor() {
	wasReset := false
	for began := time.Now(); c.runsOn(1)() != nil; c.pause(50 * time.Millisecond) {
		if !wasReset && strings.Contains(c.read("node2.log"), resetMessage) {
			wasReset = true
			c.powerOff(2)
		}
		switch active := c.activeNodes(); {
		case len(active) > 1 || time.Since(began) > limit:
			c.t.Fatalf("the service runs on %v after %v", active, time.Since(began))
		case strings.Contains(c.read("node1.log"), resetMessage) || c.runsOther() != nil:
			c.t.Fatalf("node1 was reset or stopped its resource after %v", time.Since(began))
		}
	}
}

func (c *cluster) runsOther() error {
	_, err := os.Stat(c.path("other-node1"))
	return err
}

// storedTerms are what one node has stored about how another node resets itself.
type storedTerms struct {
	Watchdog time.Duration
	SBD      bool
}

// awaitTerms waits until each of the nodes has stored acceptable terms for all the others.
func (c *cluster) awaitTerms(nodes []int, accept func(storedTerms) bool) {
	c.t.Helper()
	lab.Until(c.t, limit, "the nodes have stored each other's terms", func() error {
		for _, n := range nodes {
			var file struct{ Heard map[string]storedTerms }
			text := c.read(name(n) + "/var/lib/pacemaker/crmd/fencing-terms")
			err := json.Unmarshal([]byte(text), &file)
			if err != nil || slices.ContainsFunc(nodes, func(other int) bool { return other != n && !accept(file.Heard[name(other)]) }) {
				return fmt.Errorf("%s has stored %q", name(n), text)
			}
		}
		return nil
	})
}

func (c *cluster) awaitWatchdogRecords(nodes ...int) {
	c.t.Helper()
	c.awaitTerms(nodes, func(t storedTerms) bool { return t.Watchdog > 0 })
	c.awaitIdle(nodes[0])
}

// checkOneInstanceWithWatchdogs fails the test if the service runs twice during the given period. It simulates
// watchdog resets by powering off each node whose fake watchdog has expired.
func (c *cluster) checkOneInstanceWithWatchdogs(size int, period time.Duration) {
	wasReset := map[int]bool{}
	for began := time.Now(); time.Since(began) < period; c.pause(50 * time.Millisecond) {
		for n := 1; n <= size; n++ {
			if !wasReset[n] && strings.Contains(c.read(name(n)+".log"), resetMessage) {
				wasReset[n] = true
				c.powerOff(n)
			}
		}
		if active := c.activeNodes(); len(active) > 1 {
			for n := 1; n <= size; n++ {
				out, _ := c.try(n, "corosync-quorumtool -s") // The tool fails on a node without quorum.
				c.t.Logf("%s:\n%s", name(n), out)
			}
			c.t.Fatalf("the service runs on %v after %v; nodes that were reset: %v", active, time.Since(began).Round(time.Second), wasReset)
		}
	}
	c.t.Logf("the service runs on %v; nodes that were reset: %v", c.activeNodes(), wasReset)
}

// checkStoppedUnarmed fails the test if the given node has been reset, or if the node's watchdog is still armed.
// The caller must have stopped the node's cluster stack.
func (c *cluster) checkStoppedUnarmed(node int) {
	c.t.Helper()
	log := c.read(name(node) + ".log")
	if isReset := strings.Contains(log, resetMessage); isReset || c.hasFile(name(node)+"/run/quorate-watchdog-deadline") {
		c.t.Errorf("%s has stopped with an armed watchdog; it has reset itself: %t; its controller left the watchdog armed: %t",
			name(node), isReset, strings.Contains(log, staysArmed))
	}
}

// resetOf returns an error if the node has reset itself. The text of the error is the log line that reports the
// reset.
func (c *cluster) resetOf(node int) error {
	for line := range strings.Lines(c.read(name(node) + ".log")) {
		if strings.Contains(line, resetMessage) {
			return errors.New(line)
		}
	}
	return nil
}

func (c *cluster) checkNotReset(node int, period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, name(node)+" keeps running", func() error { return c.resetOf(node) })
}

// slowPort is a shell script that limits the traffic from node3 to 10 Mbit/s. Its queue is so long that no packet
// is dropped.
const slowPort = `set -e
tc qdisc add dev lo root handle 1: htb
tc class add dev lo parent 1: classid 1:3 htb rate 10mbit
tc qdisc add dev lo parent 1:3 pfifo limit 10000
nft 'table ip slow { chain out { type filter hook output priority 0;
	ip saddr 127.0.0.13 ip daddr != 127.0.0.13 meta priority set "1:3"; }; }'`

// bulkTransfer is a Python program that keeps a fixed number of packets from node3 in flight, as a TCP transfer would.
// The program takes the number of packets as its argument. Each packet takes 1 ms to pass the rate limit that slowPort
// sets up.
const bulkTransfer = `
import socket, sys
SO_SNDBUFFORCE, SO_RCVBUFFORCE = 32, 33
source, sink = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
source.setsockopt(socket.SOL_SOCKET, SO_SNDBUFFORCE, 1 << 24)
sink.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 24)
source.bind(("127.0.0.13", 0))
sink.bind(("127.0.0.20", 0))
source.connect(sink.getsockname())
source.send(bytes(1208))
window = 1
while True:
    source.send(sink.recv(2000))
    if window < int(sys.argv[1]):
        source.send(bytes(1208))
        window += 1
`

// delayNode3 delays the packets that node3 sends on its first link, until the test ends.
func (c *cluster) delayNode3(milliseconds int) {
	c.inNamespace("sh", "-c", slowPort)
	transfer := c.spawn(0, "python3", "-c", bulkTransfer, fmt.Sprint(milliseconds))
	c.t.Cleanup(func() { _, _ = transfer.Process.Kill(), transfer.Wait() })
}

const (
	ringDaemons = "messagingd"
	staysArmed  = "the watchdog stays armed and will reset this machine"
)

// hostTools holds shell scripts that replace the system programs that "crm cluster" runs. The scripts affect only
// the test's nodes.
var hostTools = map[string]string{
	"ssh": `while [ "$2" != -- ]; do shift; done
export QUORATE_ROOT=${QUORATE_ROOT%/*}/$1
if [ -e "$QUORATE_ROOT/login-delay" ]; then sleep "$(cat "$QUORATE_ROOT/login-delay")"; fi
exec sh -c "$3"`,
	"uname": `cat "$QUORATE_ROOT/etc/hostname"`,
	"ip":    `[ "$2" = route ] || echo "1: lo inet 127.0.0.1${QUORATE_ROOT##*node}/8"`,
	"systemctl": `cd "$QUORATE_ROOT"
stop() {
	[ -e "$1" ] || return 0
	pid=$(cat "$1")
	kill "$pid"
	while grep -qs '^State:.[^Z]' "/proc/$pid/status"; do sleep 0.05; done
	rm "$1"
}
case $* in
is-active*) [ -e ring.pid ] ;;
"stop pacemaker.service") stop pacemaker.pid ;;
stop*) stop pacemaker.pid; stop ring.pid ;;
start*) touch start-requested ;;
esac`,
}

// programsWithHostTools is like fakeWatchdogPrograms, but also installs the programs that "crm cluster" needs.
func programsWithHostTools(t *testing.T) string {
	shared, bin := fakeWatchdogPrograms(t), t.TempDir()
	if err := os.CopyFS(bin, os.DirFS(shared)); err != nil {
		t.Fatal(err)
	}
	for tool, script := range hostTools {
		if err := os.WriteFile(filepath.Join(bin, tool), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, tool := range []string{"cibadmin", "corosync-cfgtool", "crm_attribute", "crm_node"} {
		if err := os.Symlink("quorate", filepath.Join(bin, tool)); err != nil {
			t.Fatal(err)
		}
	}
	return bin
}

// startAsUnits starts the given nodes and writes PID files, so that the systemctl script in hostTools can stop
// their daemons.
func (c *cluster) startAsUnits(nodes ...int) {
	for _, n := range nodes {
		for file, daemons := range map[string]string{"/ring.pid": ringDaemons, "/pacemaker.pid": pacemakerDaemons} {
			c.startDaemons(n, daemons)
			c.write(name(n)+file, 0o644, strconv.Itoa(c.running[supervisor{n, daemons}].Process.Pid))
		}
	}
}

// clusterWithHostTools starts three nodes with watchdog fencing. The resource "svc" runs on node1, and the
// resource "app" runs on appNode.
func clusterWithHostTools(t *testing.T, bin string, appNode int) *cluster {
	c := newCluster(t, 3)
	c.Bin = bin
	c.startAsUnits(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1\n"+
		"primitive app ocf:test:service params mark=app\nlocation second app 100: "+name(appNode))
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2, 3)
	return c
}

// pacemakerDaemons lists the daemons that "systemctl stop pacemaker" stops.
const pacemakerDaemons = "cibd,lrmd,pengined,transitiond,crmd"

// watchdogClusterOnLastNode starts a cluster with fake watchdogs, and runs the service on the node with the
// highest number. A cluster of two nodes uses node1 as its tie-breaker, as two-nodes.md describes.
func watchdogClusterOnLastNode(t *testing.T, bin string, size int, properties string) *cluster {
	c := newCluster(t, size)
	c.Bin = bin
	var nodes []int
	for n := 1; n <= size; n++ {
		conf := name(n) + "/etc/corosync/corosync.conf"
		c.write(conf, 0o644, strings.Replace(c.read(conf), "two_node: 1", "auto_tie_breaker: 1\nauto_tie_breaker_node: 1", 1))
		c.startDaemons(n, "messagingd")
		c.startDaemons(n, pacemakerDaemons)
		nodes = append(nodes, n)
	}
	c.awaitOnline(nodes...)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s "+properties+"\n"+service+"\nlocation home svc 100: "+name(size))
	c.awaitService(size)
	c.awaitWatchdogRecords(nodes...)
	return c
}

// checkTakeoverFollowsReset waits until the service has moved away from the given node, and fails the test if the
// service runs on two nodes meanwhile. When the fake watchdog of the given node fires, the function powers that
// node off.
//
// The check also passes without a move in two cases. In the first, crm_mon on node1 shows the given node as unclean. In
// the second, the given node has rejoined without a reset and still runs the service.
func (c *cluster) checkTakeoverFollowsReset(node int) {
	wasReset := false
	for began := time.Now(); time.Since(began) < limit; c.pause(50 * time.Millisecond) {
		if !wasReset && strings.Contains(c.read(name(node)+".log"), resetMessage) {
			wasReset = true
			c.powerOff(node)
		}
		switch active := c.activeNodes(); {
		case len(active) > 1:
			c.t.Fatalf("the service runs on %v after %v\n%s", active, time.Since(began).Round(time.Second),
				c.run(1, "stonith_admin --history *"))
		case len(active) == 1 && !strings.Contains(active[0], name(node)):
			return
		}
	}
	status := c.run(1, "crm_mon -1")
	hasReturned := !wasReset && len(c.activeNodes()) == 1 && strings.Contains(status, "Started "+name(node)+"\n")
	if !hasReturned && !strings.Contains(status, name(node)+": UNCLEAN") {
		c.t.Errorf("no node has taken the service over, although %s has neither returned nor is shown as unclean:\n%s", name(node), status)
	}
}

// beginStoppingAllNodes runs "crm cluster stop --all" in the background. The returned function waits for the
// command, and fails the test if the command failed.
func (c *cluster) beginStoppingAllNodes(via int) (wait func()) {
	done := make(chan error, 1)
	go func() {
		_, err := c.try(via, "crm cluster stop -y --all")
		done <- err
	}()
	return func() { c.check(<-done) }
}

// buildFakeWatchdog is a shell script that copies the programs under test to $OUT, and builds a variant of lrmd
// there. The variant opens no watchdog device, but still logs a message when the watchdog would fire. The variant
// cannot reset the test machine, because lrmd refuses to reset a machine when the node has its own root directory.
const buildFakeWatchdog = `set -e
cd ../../..
cp $CURRENT/{quorate,messagingd,cibd,pengined,transitiond,crmd} $OUT
sed 's/dog.Feed(timeout)/"a fake watchdog", error(nil)/' cmd/internal/lrmd/guard.go >$OUT/guard.go
echo "{\"Replace\": {\"cmd/internal/lrmd/guard.go\": \"$OUT/guard.go\"}}" >$OUT/overlay.json
go build -overlay $OUT/overlay.json -o $OUT/lrmd ./cmd/lrmd`

const resetMessage = "self-fencing this machine now"

var fakeWatchdogPrograms = variantFromScript(buildFakeWatchdog).programs

// fakeWatchdogCluster starts three nodes with watchdog fencing. Node1 and node2 run one service each, and node3 is idle.
func fakeWatchdogCluster(t *testing.T, bin string, totem ...string) *cluster {
	c := newCluster(t, 3, totem...)
	c.Bin = bin
	// Turn off segmentation offload, so that the packet filter sees each packet separately.
	c.inNamespace("ip", "link", "set", "lo", "gso_max_segs", "1")
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1\n"+
		"primitive app ocf:test:service params mark=app\nlocation second app 100: node2")
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2, 3)
	return c
}

// checkSurvivors watches the cluster for the given period, and powers off each node whose fake watchdog fires. It fails
// the test if the watchdog of node1 or node2 fires.
func (c *cluster) checkSurvivors(period time.Duration) {
	for began := time.Now(); time.Since(began) < period; c.pause(100 * time.Millisecond) {
		for n := 1; n <= 3; n++ {
			if c.read("reset-"+name(n)) != "" || !strings.Contains(c.read(name(n)+".log"), resetMessage) {
				continue
			}
			c.write("reset-"+name(n), 0o644, "yes")
			c.powerOff(n)
			c.t.Logf("%s was reset after %v", name(n), time.Since(began).Round(time.Second))
			if n != 3 {
				c.t.Errorf("the healthy %s was reset", name(n))
			}
		}
	}
	for n := 1; n <= 2; n++ {
		c.t.Logf("%s withheld its feed %d times", name(n), strings.Count(c.read(name(n)+".log"), "the watchdog is not fed"))
	}
}

// Two nodes use an arbitration server and watchdog fencing. Node2 runs the service, and stops receiving the packets of
// node1, which runs another resource. Only node2 may be reset, and node1 must take over the service.
func TestOneNodeSurvivesSplitWithArbiterAndWatchdogs(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	c := newClusterWithArbiter(t, 2, currentPrograms(t))
	c.Bin = bin
	c.start(1)
	c.awaitFirstDC()
	c.start(2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node2\n"+
		"primitive other ocf:test:service params mark=other\nlocation other-home other inf: node1")
	c.awaitService(2)
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
	c.pause(3 * time.Second)
	c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
	c.checkOneSurvivor()
}

// Node1 and node2 run only their messaging daemons, so they do not see that an administrator raises
// stonith-watchdog-timeout on node3. Node3 restarts its other daemons, and is then isolated. It must be reset within the
// old timeout, on which its peers still rely.
func TestOldWatchdogTimeoutSurvivesStackRestart(t *testing.T) {
	c := watchdogClusterOnLastNode(t, fakeWatchdogPrograms(t), 3, "no-quorum-policy=freeze")
	for n := 1; n <= 2; n++ {
		c.signal(n, pacemakerDaemons, syscall.SIGTERM)
	}
	c.run(3, "crm_attribute -n stonith-watchdog-timeout -v 120s")
	c.pause(2 * time.Second)
	c.signal(3, pacemakerDaemons, syscall.SIGTERM)
	c.startDaemons(3, pacemakerDaemons)
	c.pause(25 * time.Second)
	c.cutOffFromPeers(3)
	for n := 1; n <= 2; n++ {
		c.startDaemons(n, pacemakerDaemons)
	}
	c.checkTakeoverFollowsReset(3)
}

// This test checks that watchdog fencing stays safe if a node misses a reload of
// corosync.conf. The node that runs the service is isolated, and the other nodes then reload a
// lower token timeout and a new key. They must not take over the service before the isolated
// node's watchdog has reset it.
func TestWatchdogFencingIsSafeAfterMissedReload(t *testing.T) {
	c := fakeWatchdogCluster(t, fakeWatchdogPrograms(t), "token: 4000")
	c.write("slow-stop", 0o644, "15")
	c.editRingFiles("token: 4000", "token: 800", 1, 2, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 3; n++ {
		c.check(os.Remove(c.path(name(n), "etc/corosync/authkey")))
		c.write(name(n)+"/etc/corosync/authkey", 0o400, key)
	}
	c.cutOffFromPeers(1)
	c.awaitOutput(2, "corosync-cfgtool -R", "")
	c.checkOneInstanceWithWatchdogs(3, 30*time.Second)
	c.awaitService(2, 3)
}

// This test checks that watchdog fencing still works for a node whose ID and address were changed while it was stopped.
func TestWatchdogFencingStillWorksAfterNodeIDChanges(t *testing.T) {
	c := fakeWatchdogCluster(t, fakeWatchdogPrograms(t))
	c.stop(1)
	c.editRingFiles("nodeid: 1\nring0_addr: 127.0.0.11", "nodeid: 7\nring0_addr: 127.0.0.17", 1, 2, 3)
	c.run(2, "corosync-cfgtool -R")
	c.start(1)
	c.awaitOnline(2, 1, 3)
	c.awaitService(1)
	c.awaitIdle(2)
	c.write("slow-stop", 0o644, "15")
	c.cutOffFromPeers(7)
	c.checkOneInstanceWithWatchdogs(3, 22*time.Second)
	c.awaitService(2, 3)
}

// One of five nodes, called the holder, runs an unmanaged service. An administrator stops all five nodes, and the
// holder's controller hangs briefly after it has requested its shutdown. No watchdog may stay armed. The DC is then
// powered off, and the other three nodes start again. They must not assume that a watchdog has reset the holder.
func TestDisarmedWatchdogIsNotTrustedAfterSlowShutdown(t *testing.T) {
	bin := programsWithHostTools(t)
	c := newCluster(t, 5)
	c.Bin = bin
	c.startAsUnits(1, 2, 3, 4, 5)
	c.awaitOnline(1, 2, 3, 4, 5)
	dc := c.currentDC()
	// The DC sends its shutdown commands in descending order of node numbers, and the holder must get the first one.
	members := slices.DeleteFunc([]int{5, 4, 3, 2, 1}, func(n int) bool { return n == dc })
	holder, others := members[0], members[1:]
	c.loadConfig(1, "property stonith-watchdog-timeout=20s\n"+service+"\nlocation home svc 100: "+name(holder))
	c.awaitService(holder)
	c.awaitWatchdogRecords(1, 2, 3, 4, 5)
	c.run(1, "crm -w resource unmanage svc")
	// Delay each transition, so that the test can pause the controller before the DC tells it to shut down.
	c.run(1, "crm_attribute -n transition-delay -v 2s")
	c.awaitIdle(1)
	awaitStop := c.beginStoppingAllNodes(others[0])
	c.awaitOutput(dc, "crm_attribute -G -q -l reboot -n shutdown -N "+name(holder), "")
	c.signalProcesses(holder, "crmd", syscall.SIGSTOP)
	lab.Until(t, 8*time.Second, "three nodes have stopped", func() error {
		if slices.ContainsFunc(others, func(n int) bool { return c.hasFile(name(n) + "/pacemaker.pid") }) {
			return os.ErrExist
		}
		return nil
	})
	c.signalProcesses(holder, "crmd", syscall.SIGCONT)
	awaitStop()
	for n := 1; n <= 5; n++ {
		c.checkStoppedUnarmed(n)
	}
	c.powerOff(dc)
	c.startAsUnits(others...)
	c.awaitOnline(others...)
	c.run(others[0], "stonith_admin --confirm "+name(dc))
	c.run(others[0], "crm resource manage svc")
	c.checkOneInstanceWithWatchdogs(5, 45*time.Second)
}

// Node3 and node2 are stopped one after the other, so node1 loses quorum and stops the service. It must not be reset,
// because its only active resource is a fence device.
func TestActiveFenceDeviceCausesNoWatchdogReset(t *testing.T) {
	c := clusterWithHostTools(t, programsWithHostTools(t), 1)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.run(1, "crm cluster stop -y node3")
	c.run(1, "crm cluster stop -y node2")
	c.checkNotReset(1, 12*time.Second)
}

// Node3 loses power, so it cannot learn that node1 gives up its watchdog. Stopping node1 would leave the
// service running and reset the node, and is refused until node3 is back.
func TestStopInMaintenanceIsRefusedIfItWouldResetTheNode(t *testing.T) {
	c := clusterWithHostTools(t, programsWithHostTools(t), 2)
	c.powerOff(3)
	c.awaitOutput(1, "crm_mon -1", "OFFLINE: [ node3 ]")
	c.run(1, "crm -w maintenance on")
	if out, err := c.try(2, "crm cluster stop -y node1"); err == nil || !strings.Contains(out, "rely on its watchdog (node3)") {
		t.Fatalf("the stop was not refused because of node3: %v\n%s", err, out)
	}
	c.startAsUnits(3)
	c.awaitOnline(1, 2, 3)
	for n := 1; n <= 3; n++ {
		c.run(n, "crm cluster stop")
		c.checkStoppedUnarmed(n)
	}
	c.check(c.runsOn(1)())
}

// Node3 is stopped, and a firewall keeps the new node4 from joining. Only two of four nodes would be members, so "crm
// cluster add" must either refuse to add the node or keep the running nodes quorate.
func TestAddingAnUnreachableNodeCausesNoReset(t *testing.T) {
	c := clusterWithHostTools(t, programsWithHostTools(t), 2)
	c.write("slow-stop", 0o644, "8")
	c.run(1, "crm cluster stop -y node3")
	c.awaitOnline(1, 2)
	c.write("node4/etc/hostname", 0o644, "node4\n")
	c.check(os.MkdirAll(c.path("node4/etc/default"), 0o755))
	c.dropPackets("ip daddr 127.0.0.14")
	c.spawn(1, "quorate", "crm", "cluster", "add", "-y", "node4")
	lab.For(t, 25*time.Second, "no node is reset", func() error {
		if os.Remove(c.path("node4/start-requested")) == nil {
			c.startAsUnits(4)
		}
		return errors.Join(c.resetOf(1), c.resetOf(2))
	})
}

// A bulk transfer fills the send queue of node3, so its packets arrive 2 s late but are not lost.
func TestHighLatencyNodeDoesNotTriggerPeerWatchdogs(t *testing.T) {
	c := fakeWatchdogCluster(t, fakeWatchdogPrograms(t))
	c.delayNode3(2000)
	c.checkSurvivors(30 * time.Second)
}
