// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// startDatabaseWithPrimary runs replicatingAgent on a cluster that has started, and waits until the last node is the
// primary. The primary considers the replica on node1 connected until [cluster.disconnectReplica] is called.
func (c *cluster) startDatabaseWithPrimary(nodes ...int) {
	agent := strings.NewReplacer("@DIR@", c.Dir, "[ -e active-node1 ]", "[ ! -e disconnected ]").Replace(replicatingAgent)
	c.write("ocf/test/replicating", 0o755, agent)
	c.awaitOnline(nodes...)
	primary := nodes[len(nodes)-1]
	c.loadConfig(primary, fenceDevice+
		"primitive svc ocf:test:replicating op monitor interval=2s op monitor interval=3s role=Promoted\n"+
		"clone db svc meta promotable=true\nlocation primary db rule $role=Promoted -inf: #uname ne "+name(primary))
	c.awaitCreation("promoted-" + name(primary))
	c.awaitOutput(primary, "crm_attribute -l forever -N node1 -n replica -G -d unset", "value=connected")
	c.awaitIdle(primary)
}

// disconnectReplica makes the primary's monitor record the loss of its replica in a permanent attribute. It waits for
// longer than the monitor's timeout, and fails the test if the primary was demoted meanwhile.
func (c *cluster) disconnectReplica(primary int) {
	c.write("disconnected", 0o644, "")
	c.pause(30 * time.Second)
	if strings.Contains(c.read("actions.log"), "demote "+name(primary)) {
		refusal, _, _ := strings.Cut(c.read("refusals.log"), "\n")
		c.t.Errorf("the healthy primary was demoted; first refusal: %q\n%s", refusal, c.run(primary, "crm_mon -1f"))
	}
}

// freezableCIBDisk puts a node's CIB directory on a file system of its own. The returned function makes all writes to
// that file system hang until the test ends.
func (c *cluster) freezableCIBDisk(node int) (freeze func()) {
	dir, image := c.path(name(node), "var/lib/pacemaker/cib"), c.path("cib.img")
	c.check(os.MkdirAll(dir, 0o750))
	for _, argv := range [][]string{{"mkfs.ext4", "-q", image, "16M"}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			tier.Missing(c.t, "cannot create a file system: %v: %v\n%s", argv, err, out)
		}
	}
	c.t.Cleanup(func() {
		_ = exec.Command("fsfreeze", "--unfreeze", dir).Run() // It fails if the file system was never frozen.
		_ = exec.Command("umount", "--lazy", dir).Run()
	})
	return func() { c.inNamespace("fsfreeze", "--freeze", dir) }
}

func (c *cluster) wantResources(nodes ...int) {
	c.t.Helper()
	c.awaitOnline(nodes...)
	c.pause(2 * time.Second)
	for _, n := range nodes {
		if out := c.run(n, "cibadmin -Q -o resources"); !strings.Contains(out, `id="kept"`) {
			c.t.Errorf("%s has lost the resources:\n%s", name(n), out)
		}
	}
}

const storedCIB = "/var/lib/pacemaker/cib/cib.xml"

// smallCIBDisks puts the CIB directory of each node on a small file system of its own.
func (c *cluster) smallCIBDisks(nodes ...int) {
	for _, n := range nodes {
		dir := c.path(name(n), "var/lib/pacemaker/cib")
		c.check(os.MkdirAll(dir, 0o750))
		c.check(syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"))
		c.t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	}
}

func (c *cluster) cibFiller(node int) string {
	return c.path(name(node), "var/lib/pacemaker/cib/filler")
}

func (c *cluster) fillCIBDisks(nodes ...int) {
	for _, n := range nodes {
		_ = os.WriteFile(c.cibFiller(n), make([]byte, 5<<20), 0o600) // The write fails once the disk is full.
	}
}

func (c *cluster) killCIBOf(nodes ...int) {
	for _, n := range nodes {
		for _, pid := range bare.Processes(c.path(name(n)), "cibd") {
			_ = syscall.Kill(pid, syscall.SIGKILL) // The process may have exited already.
		}
	}
}

// This test checks that no acknowledged write is lost while daemons are killed, a disk fills up, a file is truncated
// and all nodes lose power. Clients write on all nodes throughout.
func TestWritesSurviveKillsAndFullDisks(t *testing.T) {
	c := newCluster(t, 3)
	c.smallCIBDisks(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing)
	var acknowledged sync.Map
	var total atomic.Int64
	awaitWrites := func() {
		goal := total.Load() + 20
		lab.Until(t, limit, "20 more writes are acknowledged", func() error {
			if missing := goal - total.Load(); missing > 0 {
				return fmt.Errorf("%d are missing", missing)
			}
			return nil
		})
	}
	write := func(round int, faults func()) {
		var stop atomic.Bool
		var writers sync.WaitGroup
		for n := 1; n <= 3; n++ {
			writers.Go(func() {
				for i := 0; !stop.Load(); i++ {
					key := fmt.Sprintf("k%d-%d-%d", round, n, i)
					if _, err := c.try(n, "crm_attribute -N node1 -l forever -v 1 -n "+key); err == nil {
						acknowledged.Store(key, true)
						total.Add(1)
					}
				}
			})
		}
		defer writers.Wait()
		defer stop.Store(true)
		faults()
	}
	write(0, func() {
		c.fillCIBDisks(2)
		for _, nodes := range [][]int{{1}, {2, 3}, {1, 2, 3}, {1, 3}, {2}} {
			awaitWrites()
			c.killCIBOf(nodes...)
		}
		awaitWrites()
		c.powerOff(1, 2, 3)
	})
	c.check(os.Remove(c.cibFiller(2)))
	c.start(2, 3)
	c.awaitOnline(2, 3)
	write(1, func() { awaitWrites(); c.powerOff(2, 3) })
	c.check(os.Truncate(c.path(name(2), "var/lib/pacemaker/cib/cib.xml"), 100))
	c.start(1, 2)
	c.pause(5 * time.Second)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	out := c.run(1, "cibadmin -Q -o nodes")
	for key := range acknowledged.Range {
		if !strings.Contains(out, fmt.Sprintf("name=%q", key)) {
			t.Errorf("the acknowledged write %s is lost", key)
		}
	}
}

// This test checks that increments of a permanent attribute survive daemon crashes and a power loss. All nodes
// keep incrementing the attribute while the test kills cibd on each node in turn. All nodes then lose power. After
// the restart, the count must include every acknowledged increment, and must not exceed the number of attempts.
func TestAttributeIncrementsSurviveCrashAndPowerLoss(t *testing.T) {
	c := newCluster(t, 3, "token: 3000")
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing)
	c.run(1, "crm_attribute --node node1 --name count --update 0")
	var acknowledged, tried atomic.Int64
	var writers sync.WaitGroup
	var done atomic.Bool
	for n := 1; n <= 3; n++ {
		writers.Go(func() {
			for !done.Load() {
				tried.Add(1)
				if _, err := c.try(n, "crm_attribute --node node1 --name count --update value++"); err == nil {
					acknowledged.Add(1)
				} else {
					// Back off while cibd is down, to keep the number of failed attempts low. The test accepts any
					// final count up to the total number of attempts, so many failed attempts would weaken that
					// check.
					time.Sleep(200 * time.Millisecond)
				}
			}
		})
	}
	for n := 1; n <= 3; n++ {
		c.pause(2 * time.Second)
		for _, pid := range bare.Processes(c.path(name(n)), "cibd") {
			c.check(syscall.Kill(pid, syscall.SIGKILL))
		}
	}
	c.pause(2 * time.Second)
	done.Store(true)
	c.powerOff(1, 2, 3)
	writers.Wait()
	c.start(2, 3)
	c.awaitOnline(2, 3)
	got, err := strconv.ParseInt(strings.TrimSpace(c.run(2, "crm_attribute --node node1 --name count --query --quiet")), 10, 64)
	c.check(err)
	if got < acknowledged.Load() || got > tried.Load() {
		t.Errorf("count = %d, want from %d (acknowledged) to %d (tried)", got, acknowledged.Load(), tried.Load())
	}
}

// This test fills the CIB disks of all nodes and then powers off one node. The service must
// still be recovered. Commands that change only the CIB's status section must still work.
func TestStatusCommandsWorkOnFullCIBDisks(t *testing.T) {
	c := newCluster(t, 3)
	c.smallCIBDisks(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+"\nlocation prefer svc 100: node3")
	c.awaitService(3)
	defer c.logStatusAtEnd(1)
	c.fillCIBDisks(1, 2, 3)
	c.powerOff(3)
	c.awaitService(1, 2)
	c.killCIBOf(1, 2)
	c.pause(5 * time.Second)
	for _, line := range []string{
		"crm_attribute -l reboot -n score -v 1", "crm_attribute -l reboot -n score -v 1", "crm_attribute -l reboot -n score -D",
		"crm_attribute -l reboot -n score -D", "crm_attribute --promotion=svc -v 5", "crm_attribute --promotion=svc -D",
		"attrd_updater -n pingd -U 1", "attrd_updater -P ping -D", "crm_attribute -l reboot -P score -D",
		"crm_failcount -r svc -D", "crm_resource --cleanup", "crm_resource --refresh -r svc", "crm_node -l",
	} {
		if _, err := c.try(1, line); err != nil {
			t.Error(err)
		}
	}
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.awaitService(3)
	if c.fencings() != 1 {
		t.Errorf("got %d fencings, want 1", c.fencings())
	}
}

// The primary's monitor writes a permanent attribute while the CIB disk of its own node hangs. The other two nodes can
// store the CIB, so the primary must keep running.
func TestOwnHungDiskDoesNotDemoteThePrimary(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	freeze := c.freezableCIBDisk(3)
	c.start(1, 2, 3)
	c.startDatabaseWithPrimary(1, 2, 3)
	freeze()
	c.disconnectReplica(3)
}

// After a power failure, an administrator edits cib.xml on each node by using CIB_file. The edit must keep a write that
// was made just before the failure, and is therefore only in the change log.
func TestOfflineEditAfterPowerLossKeepsRecentWrites(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.pause(3 * time.Second)
	c.loadConfig(1, "primitive kept ocf:test:service meta target-role=Stopped")
	c.powerOff(1, 2, 3)
	for n := 1; n <= 3; n++ {
		c.inNamespace("env", "CIB_file="+c.path(name(n)+storedCIB), "quorate", "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	}
	c.start(1, 2, 3)
	c.wantResources(1, 2, 3)
}

// An edited dump with a high version and a misspelled XML attribute is installed on node3 while node3 is stopped. Node3
// then starts, and node1 loses power. The service of node1 must be recovered.
func TestInvalidStoredCIBDoesNotDisableRecovery(t *testing.T) {
	c := startedCluster(t, fenceDevice+service+"\nlocation home svc 100: node1")
	defer c.logStatusAtEnd(2)
	c.awaitService(1)
	c.stop(3)
	dump := regexp.MustCompile(` epoch="\d+"`).ReplaceAllString(c.run(1, "cibadmin -Q"), ` epoch="100"`)
	c.write("node3"+storedCIB, 0o600, strings.Replace(dump, `<primitive id="svc"`, `<primitive id="svc" descripton="web"`, 1))
	c.start(3)
	c.pause(15 * time.Second)
	c.powerOff(1)
	lab.Until(t, 45*time.Second, "the service is recovered", c.runsOn(2, 3))
}

// This test submits edits that no tool makes by itself. The cluster may refuse any of them. Afterward, the status must
// still show the service, the service must stay undisturbed, and the loss of its node must be recovered.
func TestUnusualEditsDoNotDisableRecovery(t *testing.T) {
	c := clusterWithService(t)
	defer c.logStatusAtEnd(1)
	c.write("new.xml", 0o600, `<primitive id="svc"><instance_attributes id="odd"><nvpair id="n" name="1 a" value="1"/>
<nvpair id="m" name="x:y" value="1"/><nvpair id="k" name="" value="1"/></instance_attributes></primitive>`)
	c.run(1, "cibadmin -M -o resources -x "+c.path("new.xml"))
	c.awaitIdle(1) // The new parameters restart the service once.
	c.write("actions.log", 0o644, "")
	for _, edit := range []struct{ options, xml string }{
		{"-R -o crm_config", strings.Replace(c.run(1, "cibadmin -Q -o crm_config"), `"cib-bootstrap-options"`, `"options"`, 1)},
		{"-R --xpath /cib/status", `<tickets/>`},
		{"-M", `<cib dc-uuid="3"/>`},
		{"-M", `<cib have-quorum="0"/>`},
		{"-M", `<cib no-quorum-panic="1"/>`},
		{"-M", `<cib num_updates="0"/>`},
		{"-M", `<cib num_updates="9223372036854775800"/>`},
		{"-C -o nodes", `<node id="node3" uname="node3"/>`},
		{"-C -o configuration", `<tags><tag id="t"><obj_ref id="home"/></tag></tags>`},
	} {
		c.write("new.xml", 0o600, edit.xml)
		t.Log(c.try(1, "cibadmin "+edit.options+" -x "+c.path("new.xml")))
		c.checkNoFencingOrStop(time.Second)
	}
	c.awaitOutput(1, "crm_mon -1", "Started node3")
	c.powerOff(3)
	c.awaitService(1, 2)
	c.check(c.fileContains("fencing.log", "node3")())

	// An entry of the obsolete type "ping" must not hide the nodes that follow it.
	c.write("new.xml", 0o600, strings.Replace(c.run(1, "cibadmin -Q -o nodes"), "<nodes>", `<nodes><node id="9" uname="router" type="ping"/>`, 1))
	c.run(1, "cibadmin -R -o nodes -x "+c.path("new.xml"))
	c.pause(2 * time.Second)
	c.awaitOutput(1, "crm_mon -1", "Online: [ node1 node2 ]")
}

// Node2 has lost its stored CIB, node3 has an outdated CIB, and node1 is down. The two nodes must wait, and the status
// must say why. One remedy that it suggests is to remove node1 from the cluster.
func TestStatusSuggestsWorkingRemediesForOutdatedCIB(t *testing.T) {
	c := startedCluster(t, fenceDevice+service+"\nlocation home svc 100: node1\nproperty dc-deadtime=5s")
	c.awaitService(1)
	c.stop(3)
	c.loadConfig(1, "property batch-limit=9")
	c.awaitIdle(1)
	c.stop(2, 1)
	c.check(os.RemoveAll(c.path("node2/var/lib/pacemaker")))
	c.start(2, 3)
	c.awaitOnline(3, 2)
	c.pause(10 * time.Second) // The DC takes no action until dc-deadtime has passed.
	c.awaitOutput(3, "crm_mon -1", "or remove them if they are gone for good")
	if active := c.activeNodes(); len(active) > 0 {
		t.Fatalf("the service was started on %v from an outdated configuration", active)
	}
	c.editNodeList([]string{"node {\nname: node1\nnodeid: 1\nring0_addr: 127.0.0.11\n}\n", ""}, 2, 3)
	c.run(3, "corosync-cfgtool -R")
	c.run(3, "crm_node --force -R node1")
	c.awaitService(2, 3)
}

// The service is banned from node2 while node3 is stopped. During the next start of the cluster, an administrator runs
// "crm resource move --once" on node3 before any other node has started its cibd. The ban must survive.
func TestMoveCommandOnNodeWithOutdatedCIBDoesNotRemoveABan(t *testing.T) {
	c := startedCluster(t, fenceDevice+service+" meta resource-stickiness=100")
	c.stop(3)
	c.run(1, "crm resource ban svc node2")
	c.stop(2, 1)
	c.startDaemons(1, "messagingd")
	c.startDaemons(2, "messagingd")
	c.start(3)
	c.awaitOutput(3, "crm_node -q", "1")
	c.awaitOutput(3, "cibadmin -Q", "svc")
	var command sync.WaitGroup
	command.Go(func() { t.Log(c.try(3, "crm resource move svc node1 --once")) })
	c.pause(2 * time.Second)
	for n := 1; n <= 2; n++ {
		c.startDaemons(n, pacemakerDaemons)
	}
	command.Wait()
	c.awaitOnline(1, 2, 3)
	if constraints := c.run(1, "cibadmin -Q -o constraints"); !strings.Contains(constraints, "cli-ban-svc-on-node2") {
		t.Errorf("the acknowledged ban is lost: %s", constraints)
	}
}

// This test checks that "crm -w" does not return before the DC has seen the change, even if the DC's CIB daemon is down.
func TestWaitOptionBlocksDuringCIBOutageOnDC(t *testing.T) {
	c := clusterWithSeparateCIBs(t, fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.signal(1, "cibd", syscall.SIGTERM)
	c.run(2, "crm -w resource stop svc")
	if c.hasFile("active-node3") {
		t.Error("the wait has ended, but the service still runs on node3")
	}
}

// The DC's CIB daemon restarts after a resource has recovered from a failure, and a paused peer delays its
// synchronization. The DC must not take the failure for a new one when the status section returns.
func TestCIBDaemonRestartDoesNotRaiseFailCount(t *testing.T) {
	c := clusterWithSeparateCIBs(t, fenceDevice+service+" op monitor interval=1s meta migration-threshold=2"+preferNode3)
	c.awaitService(3)
	c.wantRecoveryOfKilledService(3)
	c.awaitIdle(1)
	c.signalProcesses(2, "cibd", syscall.SIGSTOP)
	c.signalProcesses(1, "cibd", syscall.SIGKILL)
	c.pause(2 * time.Second)
	c.signalProcesses(2, "cibd", syscall.SIGCONT)
	c.pause(6 * time.Second)
	if out := c.run(2, "crm_failcount -r svc -N node3 -G"); !strings.Contains(out, "value=1") {
		t.Errorf("after one failure, the service runs on %v: %s", c.activeNodes(), out)
	}
}
