// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	sbdDisk   = "/dev/disk/by-id/shared"
	sbdDevice = `<primitive id="sbd" class="stonith" type="fence_quorate_sbd"/>`
)

// An sbdCluster has a shared disk and software watchdogs.
type sbdCluster struct {
	*cluster
	disk *lab.Disk
}

func newSBDCluster(t *testing.T, size int, quorum ...string) sbdCluster {
	t.Helper()
	c := sbdCluster{cluster: newCluster(t, size, quorum...)}
	var err error
	c.disk, err = c.NewDisk(t.Context())
	c.must(err)
	t.Cleanup(func() { c.disk.Close() })
	for _, n := range c.members() {
		c.must(c.disk.Attach(t.Context(), n, sbdDisk))
	}
	c.onAll("echo WATCHDOG_DEVICE=software >>/etc/default/quorate")
	return c
}

func (c *cluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) up() {
	c.t.Helper()
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
}

func (c sbdCluster) powerOn(n *lab.Node) {
	c.t.Helper()
	c.must(n.Boot(c.t.Context()), c.disk.Attach(c.t.Context(), n, sbdDisk))
	c.run(n, "systemctl", "daemon-reload")
}

// hangActiveNode suspends messagingd on the node that runs the web group. That node must then be
// reset before the group can move. hangActiveNode waits for the reset and the failover, and
// returns the node that was reset.
func (c *cluster) hangActiveNode(what string) *lab.Node {
	c.t.Helper()
	c.run(c.otherNode(), "crm_resource", "--wait")
	active, began := c.awaitWebNode(settleTimeout), time.Now()
	active.Signal("messagingd", syscall.SIGSTOP)
	c.logMeasurement(what+": time until the reset", c.awaitReset(active))
	c.awaitMove(active, formTimeout)
	c.logMeasurement(what+": time until the group runs elsewhere", time.Since(began))
	return active
}

func TestDocumentedSBDCommandsWork(t *testing.T) {
	t.Parallel()
	c := newSBDCluster(t, 2, "two_node: 1")
	c.up()
	c.startWeb(options{"stonith-enabled": "false", "fencing-check-interval": "1s"})
	c.runManualPage("sbd")
	c.awaitLine(c.Node(1), "crm_attribute -qG -n have-watchdog", "true")
	c.hangActiveNode("poison pill")
}

func TestSBDResetsNodesOnlyWhenNecessary(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	c := newSBDCluster(t, 3)
	c.onAll("printf '%s\n' SBD_DEVICE=" + sbdDisk + " SBD_STARTMODE=clean >>/etc/default/quorate")
	c.run(c.Node(1), "quorate", "sbd", "create")
	c.up()
	active := c.startWeb(options{"fencing-check-interval": "2s", "stonith-timeout": "15s", "stonith-watchdog-timeout": "20s"}, sbdDevice)
	other := c.otherNode(active)
	third := c.otherNode(active, other)
	c.run(active, "systemctl", "restart", "quorate-lrmd")
	other.Signal("lrmd", syscall.SIGKILL)
	c.stop(third)
	c.checkStaysOn(active, 15*time.Second)
	c.up()
	c.run(other, "crm_attribute", "-D", "-n", "stonith-watchdog-timeout")

	c.run(active, "rm", sbdDisk)
	c.awaitLine(other, "crm_mon -1", active.Name+" cannot be fenced: .*check that it monitors this SBD disk")
	c.checkStaysOn(active, 5*time.Second)
	c.run(other, "stonith_admin", "--reboot", active.Name)
	if took := c.awaitReset(active); took > time.Second {
		t.Errorf("a node that could not read its disk kept running for %v after it was fenced", took)
	}
	c.awaitMove(active, settleTimeout)

	c.powerOn(active)
	if r := c.try(active, "systemctl", "start", "pacemaker"); r.Code == 0 {
		t.Error("a fenced node started despite SBD_STARTMODE=clean")
	}
	c.awaitLine(active, "systemctl status quorate-lrmd", "message LOCAL clear")
	c.run(other, "crm_resource", "--wait")
	c.run(active, "quorate", "sbd", "message", "LOCAL", "clear")
	c.up()
	c.run(c.awaitWebNode(settleTimeout), "rm", sbdDisk)
	c.hangActiveNode("no disk")
}

func TestSBDWorksOnQuorumDisk(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	c := newSBDCluster(t, 2, "device {", "model: disk", "votes: 1", "disk {", "path: "+sbdDisk, "}", "}")
	c.onAll("systemctl daemon-reload")
	c.up()
	c.awaitVotes(3, c.members()...)
	c.startWeb(options{"stonith-enabled": "false", "fencing-check-interval": "1s"})
	c.runManualPage("sbd")
	c.powerOn(c.hangActiveNode("pill on the quorum disk"))
	c.up() // the stale poison pill must not reset the node again
	c.awaitVotes(3, c.members()...)
}

// newDebianSBDCluster returns a cluster that uses Debian's sbd. It overrides only those sbd
// settings whose defaults would affect the host.
func newDebianSBDCluster(t *testing.T) sbdCluster {
	t.Helper()
	needSBDPackages(t)
	c := newSBDCluster(t, 3)
	c.onAll("printf '%s\n' SBD_WATCHDOG_DEV=/dev/null SBD_MOVE_TO_ROOT_CGROUP=no SBD_TIMEOUT_ACTION=noflush,reboot 'SBD_OPTS=-R -s 2' >>/etc/default/sbd")
	return c
}

func TestDebianSBDStartsAndStopsWithCluster(t *testing.T) {
	t.Parallel()
	c := newDebianSBDCluster(t)
	one := c.Node(1)
	c.up()
	c.awaitLine(one, "journalctl -u sbd", "diskless mode.*stonith-watchdog-timeout")
	c.awaitLine(one, "crm_attribute -qG -n have-watchdog", "false")
	c.systemctl("stop", c.members()...)

	c.onAll("echo SBD_DEVICE=" + sbdDisk + " >>/etc/default/sbd")
	if r := c.try(one, "systemctl", "start", "pacemaker"); r.Code == 0 || len(one.Processes("lrmd")) > 0 {
		t.Errorf("the node started although the sbd disk is not formatted: %v", r)
	}
	c.run(one, "sbd", "-d", sbdDisk, "create")
	c.up()
	c.awaitLine(one, "journalctl -u sbd", "(?s)SBD_PACEMAKER=yes has no effect.*SBD_SYNC_RESOURCE_STARTUP=yes")
	c.awaitLine(one, "crm_attribute -qG -n have-watchdog", "true")
	c.sameListings()
	c.checkStaysOn(c.startWeb(options{}, sbdDevice), 30*time.Second)
	for _, unit := range []string{"quorate.target", "corosync"} {
		c.run(one, "systemctl", "stop", unit)
		c.awaitLine(one, "systemctl is-active sbd", "inactive")
		c.run(one, "sh", "-xc",
			"[ $(systemctl show -P InactiveEnterTimestampMonotonic quorate-lrmd) "+
				"-le $(systemctl show -P ActiveExitTimestampMonotonic sbd) ]")
		c.up()
		c.run(one, "sh", "-xc",
			"[ $(systemctl show -P ActiveEnterTimestampMonotonic sbd) -le "+
				"$(systemctl show -P InactiveExitTimestampMonotonic quorate-lrmd) ]")
	}
	c.run(one, "dd", "if=/dev/zero", "of="+sbdDisk, "count=1", "oflag=direct")
	c.logMeasurement("sbd: time from wiping the disk to the reset of a healthy node", c.awaitReset(one))
}

func (c sbdCluster) sameListings() {
	c.t.Helper()
	for _, verb := range []string{"dump", "list"} {
		if ours, its := c.run(c.otherNode(), "quorate", "sbd", verb), c.run(c.otherNode(), "sbd", "-d", sbdDisk, verb); ours != its {
			c.t.Errorf("quorate sbd %s prints\n%s\nbut Debian's sbd prints\n%s", verb, ours, its)
		}
	}
}

// This test checks that Quorate's SBD implementation interoperates with Debian's sbd, on a disk that Quorate has
// formatted. Debian's sbd watches the disk on node1, and lrmd watches it on node2. The test tries each SBD fence
// agent against both nodes.
func TestDebianSBDInteroperatesWithQuorateSBD(t *testing.T) {
	t.Parallel()
	c := newDebianSBDCluster(t)
	c.onAll("echo SBD_DEVICE=" + sbdDisk + " >>/etc/default/sbd")
	c.run(c.Node(1), "quorate", "sbd", "create")
	c.up()
	c.sameListings()
	c.run(c.Node(2), "sh", "-c", "echo SBD_DEVICE="+sbdDisk+" >>/etc/default/quorate; systemctl restart corosync")
	c.awaitOnline(c.members()...)
	c.startWeb(options{"fencing-check-interval": "5s"})
	for _, agent := range []string{"fence_sbd devices=" + sbdDisk, "external/sbd", "fence_quorate_sbd"} {
		id := strings.ReplaceAll(strings.Fields(agent)[0], "/", "-")
		c.crmConfigure(c.Node(3), "primitive "+id+" stonith:"+agent)
		for i, watcher := range []string{"sbd", "lrmd"} {
			n := c.Node(i + 1)
			c.awaitLine(n, "cibadmin -Q", `uname="`+n.Name+`".* sbd="`+watcher)
			c.awaitLine(n, "stonith_admin --readiness", "able to fence "+n.Name+".* by "+id)
			c.crmConfigure(n, "location here "+webMembers[0]+" inf: "+n.Name)
			c.awaitWebOn(n)
			c.powerOn(c.hangActiveNode(id + " against " + watcher))
			c.up()
		}
		c.run(c.Node(3), "crm_resource", "--delete", "-t", "primitive", "-r", id)
	}
}

func needSBDPackages(t *testing.T) {
	t.Helper()
	needPackages(t, lab.Packages{Names: []string{"sbd", "fence-agents", "bindfs"}, Cache: tier.Software("sbd")})
}

// This test checks that fence_quorate_sbd succeeds if one of three disks hangs. The hung disk is simulated by a
// file on a frozen file system. A write to that file blocks and cannot be interrupted, just like a write to a disk
// that has lost all its paths.
func TestSBDFencesDespiteOneHungDisk(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	c := newSBDCluster(t, 1)
	c.run(c.Node(1), "sh", "-exc", `mkfs.ext4 -q $0; mount $0 /mnt; truncate -s 1M /a /b /mnt/c
echo 'SBD_DEVICE=/a;/b;/mnt/c' >>/etc/default/quorate; quorate sbd -1 2 -2 0 create; quorate sbd allocate other
trap 'fsfreeze -u /mnt' EXIT; fsfreeze -f /mnt
{ fence_quorate_sbd -o reboot -n other && echo fenced; } >/tmp/said 2>&1 &
timeout 12 tail --pid $! -f /dev/null; grep fenced /tmp/said; ps -eLo stat | grep ^D`, sbdDisk)
}
