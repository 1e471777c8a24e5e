// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

// watchdogTimeout is in seconds. The default of 5 s is too short for an emulated processor on a busy host.
const watchdogTimeout = 15

// startWatchedService waits until all hardware watchdogs are armed. It then mounts a shared disk on node1, and starts a
// client.
func (d *drill) startWatchedService() (c *client, file string) {
	d.t.Helper()
	for _, n := range d.Nodes {
		d.await(n, "cd /sys/class/watchdog/watchdog0 && echo $(cat identity state timeout)",
			fmt.Sprintf("i6300ESB timer active %d\n", watchdogTimeout))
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

func TestSBDFencesLostNodeButToleratesMemoryExhaustion(t *testing.T) {
	d := newDrill(t)
	d.removePowerSwitch()
	d.openPage("sbd", "shared create", fmt.Sprint("shared create -1 ", watchdogTimeout)).run("Setting it up")
	client, file := d.startWatchedService()
	d.moveService(d.node2, client)
	d.node2.CutPower()
	client.awaitWrites(d.node1)
	d.await(d.node1, "stonith_admin --last node2", "Node node2 last fenced at")

	d.exhaustMemory(d.node1, client)
	client.verify(d.node1, file)
	d.wantEvents()
}
