// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

// watchdogTimeout is in seconds. The default of 5 s is too short for an emulated processor on a busy host.
const watchdogTimeout = 15

func (d *drill) awaitArmedWatchdog(n *vm.Node) {
	d.t.Helper()
	d.await(n, "cd /sys/class/watchdog/watchdog0 && echo $(cat identity state timeout)",
		fmt.Sprintf("i6300ESB timer active %d\n", watchdogTimeout))
}

// startWatchedService waits until all hardware watchdogs are armed. It then mounts a shared disk on node1, and starts a
// client.
func (d *drill) startWatchedService() (c *client, file string) {
	d.t.Helper()
	for _, n := range d.Nodes {
		d.awaitArmedWatchdog(n)
	}
	d.run(d.node1, `mkfs.ext4 -q /dev/disk/by-id/virtio-spare
crm -w configure <<END
primitive data ocf:heartbeat:Filesystem device=/dev/disk/by-id/virtio-spare directory=/srv/data fstype=ext4 \
	op start timeout=240s op stop timeout=240s op monitor interval=60s timeout=240s
location data-first data 50: node1
location data-second data 25: node2
commit
END`)
	return d.startFileClient(d.node1, "/srv/data")
}

// removePowerSwitch leaves the cluster without fencing.
func (d *drill) removePowerSwitch() {
	d.t.Helper()
	d.run(d.node1, "crm configure property stonith-enabled=false; crm configure delete --force power")
}

func (d *drill) moveService(to *vm.Node, c *client) {
	d.t.Helper()
	d.run(to, "crm -w resource move data "+to.Name+"; crm resource clear data")
	c.awaitWrites(to)
}

// exhaustMemory runs a program that fills all memory, so that the kernel kills it. It then checks that the node stays
// up and in the cluster for longer than its watchdog's timeout. It does not cover minutes of thrashing, for which a
// node may be fenced.
func (d *drill) exhaustMemory(n *vm.Node, c *client) {
	d.t.Helper()
	before := d.Events()
	d.run(n, `grep 'VmLck:.*[1-9]' /proc/$(systemctl show -P MainPID quorate-lrmd)/status
dd if=/dev/zero of=/dev/null count=1 iflag=fullblock bs=$(awk '/MemTotal/ { print $2 - 1024 }' /proc/meminfo)K || true
dmesg | grep -F 'Out of memory: Killed process' | grep -F '(dd)'`)
	d.logf("the kernel of %s killed the program that exhausted its memory", n.Name)
	d.run(n, fmt.Sprint("sleep ", 2*watchdogTimeout))
	c.awaitWrites(n)
	d.wantEvents(before...)
	d.wantNoFailures()
}

// awaitResetBeforeTakeover waits until a node has been reset for the given cause. It fails if the successor mounts the
// shared disk while that node is still running.
func (d *drill) awaitResetBeforeTakeover(n *vm.Node, cause vm.Cause, successor *vm.Node) {
	d.t.Helper()
	d.until(func() error {
		if d.shows(successor, "mountpoint /srv/data") == nil && n.Running() {
			d.t.Fatalf("%s mounted the disk before %s was reset", successor.Name, n.Name)
		}
		if !slices.Contains(d.Events(), vm.Event{Node: n.Name, Cause: cause}) {
			return fmt.Errorf("%s has not been reset (%s); the events are %v", n.Name, cause, d.Events())
		}
		return nil
	})
	d.logf("%s has been reset (%s)", n.Name, cause)
}

// rejoin boots a node, and waits until it is a member with an armed watchdog and the cluster is idle.
func (d *drill) rejoin(n *vm.Node) {
	d.t.Helper()
	d.powerOn(n)
	d.await(d.node3, "crm_mon -1", "Online: [ node1 node2 node3 ]")
	d.awaitArmedWatchdog(n)
	d.run(d.node3, "crm_resource --wait")
	d.logf("%s has rejoined", n.Name)
}

func TestSBDFencesNodesButToleratesMemoryExhaustion(t *testing.T) {
	d := newDrill(t)
	d.removePowerSwitch()
	d.openPage("sbd", "shared create", fmt.Sprint("shared create -1 ", watchdogTimeout)).run("Setting it up")
	client, file := d.startWatchedService()
	d.moveService(d.node2, client)
	d.node2.CutPower()
	client.awaitWrites(d.node1)
	d.await(d.node1, "stonith_admin --last node2", "Node node2 last fenced at")
	d.rejoin(d.node2)
	d.wantEvents()

	// A node that is cut off from the network still reads its slot, and resets itself before its watchdog expires.
	d.node1.SetConnected(false)
	d.awaitResetBeforeTakeover(d.node1, vm.Self, d.node2)
	d.run(d.node2, `quorate sbd list | grep -E 'node1\s+reset'`)
	client.awaitWrites(d.node2)

	d.exhaustMemory(d.node2, client)
	client.verify(d.node2, file)
	d.wantEvents(vm.Event{Node: "node1", Cause: vm.Self})
}
