// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// remoteFabricCluster starts three cluster nodes and a remote node, node4. All four nodes are connected to one
// fabric switch. The resource svc is active on node4, and moves to node1 if it cannot run on node4. If the
// argument promotable is true, svc is a promotable clone, and only its promoted instance counts as active.
func remoteFabricCluster(t *testing.T, promotable bool) *cluster {
	t.Helper()
	c := portCluster(t, "", "primitive fabric stonith:fence_port params unit=fabric "+
		"pcmk_host_list=\"node1 node2 node3 node4\" meta provides=unfencing\n")
	c.write("slow-stop", 0o644, "0")
	c.moveServiceToRemoteNode()
	c.loadConfig(1, "location home svc 1: node3")
	if promotable {
		c.write("ocf/test/database", 0o755, strings.ReplaceAll(markedDatabaseAgent, "@DIR@", c.Dir))
		c.run(1, "crm -w resource stop svc")
		c.run(1, "crm -F configure delete home spare far svc")
		c.run(1, "crm_attribute -N node4 -n master-svc -v 200")
		c.run(1, "crm_attribute -N node1 -n master-svc -v 100")
		c.loadConfig(1, "primitive svc ocf:test:database\nclone copies svc meta promotable=true")
	}
	c.awaitIdle(1)
	c.awaitService(4)
	return c
}

// checkNode4IsNotUnfencedUnderOldCopy fails the test if node4 was unfenced too early, while it still ran the old copy
// of the service.
func (c *cluster) checkNode4IsNotUnfencedUnderOldCopy() {
	c.t.Helper()
	c.pause(12 * time.Second)
	c.t.Logf("the switch did:\n%sthe agent did:\n%s", c.read("ports.log"), c.read("actions.log"))
	c.t.Log(c.try(1, "crm_mon -1"))
	c.t.Log("active on", c.activeNodes(), "with disks on", c.matching("fabric-*"))
	for line := range strings.Lines(c.read("ports.log")) {
		if strings.Contains(line, " on node4 ") && strings.Contains(line, "active-node4") {
			c.t.Errorf("the old copy on node4 has regained its disks: %s", line)
		}
	}
}

// startReplicatedDatabase runs replicatingAgent on three nodes, and waits until node3 is the primary.
func (c *cluster) startReplicatedDatabase(fencing string) {
	c.write("ocf/test/replicating", 0o755, strings.ReplaceAll(replicatingAgent, "@DIR@", c.Dir))
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fencing+"primitive svc ocf:test:replicating op monitor interval=2s op monitor interval=3s role=Promoted\n"+
		"clone db svc meta promotable=true")
	c.awaitCreation("promoted-node3")
	c.awaitOutput(3, "crm_attribute -l forever -N node1 -n replica -G -d unset", "value=connected")
	c.awaitIdle(1)
}

// handoverFaults lists ways to restart the executor of node3 while an agent runs.
var handoverFaults = map[string]func(*cluster){
	"crash":   func(c *cluster) { c.restartExecutorOfNode3(syscall.SIGKILL) },
	"restart": func(c *cluster) { c.stopExecutorOfNode3(); c.startDaemons(3, "lrmd") },
	"hang": func(c *cluster) {
		c.signalProcesses(3, "lrmd", syscall.SIGSTOP)
		c.pause(5 * time.Second)
		c.restartExecutorOfNode3(syscall.SIGKILL)
	},
	"both crash": func(c *cluster) {
		c.signal(3, "lrmd", syscall.SIGKILL)
		c.signalProcesses(3, "crmd", syscall.SIGKILL)
		c.startDaemons(3, "lrmd")
	},
}

// stopExecutorOfNode3 stops the executor of node3 cleanly with SIGTERM, as systemd would.
func (c *cluster) stopExecutorOfNode3() {
	c.check(c.running[supervisor{3, "lrmd"}].Process.Signal(syscall.SIGSTOP))
	c.signalProcesses(3, "lrmd", syscall.SIGTERM)
	lab.Until(c.t, limit, "the executor exits", func() error {
		if len(bare.Processes(c.path("node3"), "lrmd")) > 0 {
			return errors.New("it is still running")
		}
		return nil
	})
	c.signal(3, "lrmd", syscall.SIGKILL)
}

const hookedService = "primitive svc ocf:test:hooked op monitor interval=2s "

// newHookedCluster starts three nodes with fencing, and installs hookedAgent. The executor of
// node3 runs under a separate "quorate run" process, so that a test can stop the executor
// alone.
func newHookedCluster(t *testing.T, config string) *cluster {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.Dir))
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+config)
	c.awaitIdle(1)
	return c
}

func (c *cluster) hasFile(file string) bool {
	_, err := os.Stat(c.path(file))
	return err == nil
}

func (c *cluster) awaitCreation(file string) {
	c.t.Helper()
	lab.Until(c.t, limit, file+" exists", func() error {
		_, err := os.Stat(c.path(file))
		return err
	})
}

func (c *cluster) restartExecutorOfNode3(sig syscall.Signal) {
	c.signal(3, "lrmd", sig)
	c.startDaemons(3, "lrmd")
}

func (c *cluster) setPromotionScore(node int, score string) {
	c.run(1, "crm_attribute -l forever -n master-svc -N "+name(node)+" -v "+score)
}

// arbiterNode is the node number that the tests use for the directory and the log of the arbitration server
// (qnetd).
const arbiterNode = 9

// newClusterWithArbiter creates a cluster that uses ffsplit, and starts the arbitration server from the directory bin.
func newClusterWithArbiter(t *testing.T, size int, bin string) *cluster {
	c := newCluster(t, size, "token: 3000")
	const device = "device {\nmodel: net\nvotes: 1\nnet {\nhost: 127.0.0.19\nalgorithm: ffsplit\ntls: off\n}\n}\n}\n"
	for n := 1; n <= size; n++ {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, strings.TrimSuffix(strings.Replace(c.read(file), "two_node: 1\n", "", 1), "}\n")+device)
	}
	c.write(name(arbiterNode)+"/etc/hostname", 0o644, "arbiter\n")
	c.startArbiter(bin)
	return c
}

func (c *cluster) startArbiter(bin string) {
	c.running[supervisor{arbiterNode, allDaemons}] = c.spawn(arbiterNode, filepath.Join(bin, "qnetd"),
		"-root", c.path(name(arbiterNode)), "-l", "127.0.0.19", "-s", "off")
}

// linkOfTwo matches the packets between node1 and node2.
const linkOfTwo = "ip saddr 127.0.0.11 ip daddr 127.0.0.12 drop; ip saddr 127.0.0.12 ip daddr 127.0.0.11"

// These constants define the connection to node4, with and without short timeouts.
const (
	remoteNode4        = explicitConnection + "op monitor interval=2s timeout=4s op start timeout=5s\n"
	explicitConnection = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 "
)

// clusterWithQuorumDisk starts two nodes with a quorum disk, and runs the service on node2. If the argument "grows" is
// true, it then adds a third node to each corosync.conf, but does not reload the files. Finally, it stops node1. The
// nodes run the programs in the directory bin, or the programs under test if bin is empty.
func clusterWithQuorumDisk(t *testing.T, bin, fencing string, grows bool) *cluster {
	c := newCluster(t, 3, "token: 3000")
	c.Bin = cmp.Or(bin, c.Bin)
	const file = "/etc/corosync/corosync.conf"
	c.write("quorum-disk", 0o600, strings.Repeat("\x00", 2<<20))
	full := strings.Replace(c.read(name(1)+file), "provider: corosync_votequorum\n",
		"provider: corosync_votequorum\ndevice {\nmodel: disk\nvotes: 1\ndisk {\npath: /quorum-disk\n}\n}\n", 1)
	short := strings.Replace(full, "node {\nname: node3\nnodeid: 3\nring0_addr: 127.0.0.13\n}\n", "", 1)
	for n := 1; n <= 2; n++ {
		c.write(name(n)+file, 0o644, short)
		c.check(os.Link(c.path("quorum-disk"), c.path(name(n), "quorum-disk")))
	}
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fencing+service+" op stop timeout=90s\nlocation home svc 100: node2")
	c.awaitService(2)
	c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      3")
	for n := 1; grows && n <= 2; n++ {
		c.write(name(n)+file, 0o644, full)
	}
	c.stop(1)
	c.pause(12 * time.Second)
	c.awaitService(2)
	c.write("actions.log", 0o644, "")
	return c
}

// clusterWithService returns three nodes with fencing, of which node3 runs the service.
func clusterWithService(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.Dir))
	}
	// Start node3 last to keep it from becoming the DC. The loss of a DC causes an election, after which all nodes
	// repeat their join.
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// restoreBackup saves the configuration to a file, edits the file, and restores the configuration from it. The edits
// are pairs of old and new strings.
func (c *cluster) restoreBackup(pairs []string) {
	c.t.Helper()
	c.write("backup.xml", 0o600, strings.NewReplacer(pairs...).Replace(c.run(1, "cibadmin --query --scope configuration")))
	c.run(1, "cibadmin --replace --scope configuration --xml-file "+c.path("backup.xml"))
	c.t.Cleanup(func() { c.t.Logf("fenced: %q, service on %v", c.read("fencing.log"), c.activeNodes()) })
}

func (c *cluster) isolateNode3() {
	c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
	c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
}

// moveServiceToRemoteNode adds node4 as a remote node, and waits until it runs the service.
func (c *cluster) moveServiceToRemoteNode() {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14\nlocation far svc 200: node4")
	c.awaitService(4)
}
