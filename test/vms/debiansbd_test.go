// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

// startDebianSBD restarts the stack on all nodes with Debian's sbd. The script adapts the settings of each node.
func (d *drill) startDebianSBD(script string) {
	d.t.Helper()
	for _, n := range d.Nodes {
		d.run(n, fmt.Sprintf(`cp /etc/default/sbd.debian /etc/default/sbd
echo SBD_WATCHDOG_TIMEOUT=%d >>/etc/default/sbd
%s
systemctl enable sbd
systemctl restart corosync`, watchdogTimeout, script))
	}
	for _, n := range d.Nodes {
		d.awaitArmedWatchdog(n)
		d.await(n, "journalctl -b -u quorate-crmd", "sbd is watching this node")
		d.await(n, "journalctl -b -t sbd", "Servant pcmk is healthy", "Servant cluster is healthy")
	}
	d.logf("sbd watches all nodes")
}

// outlastSBD waits for longer than sbd needs to reset a node whose daemons have stopped answering.
func (d *drill) outlastSBD(n *vm.Node) {
	d.t.Helper()
	d.run(n, fmt.Sprint("sleep ", 2*watchdogTimeout+10))
}

// awaitReset waits until a node has been reset. Both sbd and the watchdog device act at the same timeout.
func (d *drill) awaitReset(n *vm.Node, check func()) vm.Event {
	d.t.Helper()
	var event vm.Event
	d.until(func() error {
		check()
		events := d.Events()
		i := slices.IndexFunc(events, func(e vm.Event) bool { return e.Node == n.Name && (e.Cause == vm.Self || e.Cause == vm.Watchdog) })
		if i < 0 {
			return fmt.Errorf("%s has not been reset; the events are %v", n.Name, events)
		}
		event = events[i]
		return nil
	})
	d.logf("%s has been reset (%s)", n.Name, event.Cause)
	return event
}

func TestDebiansDisklessSBDResetsNodesWithoutQuorumAndSparesStoppedNodes(t *testing.T) {
	d := newDrill(t)
	d.removePowerSwitch()
	d.startDebianSBD("echo WATCHDOG_DEVICE=sbd >>/etc/default/quorate")

	// Watchdog fencing needs a timeout within which sbd can reset a node without the executor's help.
	d.run(d.node1, fmt.Sprintf("crm configure property stonith-enabled=true stonith-watchdog-timeout=%ds", 2*watchdogTimeout))
	d.await(d.node1, "journalctl -b -u quorate-crmd", "set stonith-watchdog-timeout to at least 36s")
	d.run(d.node1, "crm configure property stonith-watchdog-timeout=36s")
	for _, n := range d.Nodes {
		d.await(n, "test -e /run/quorate-watchdog-deadline")
	}
	client, file := d.startWatchedService()

	d.run(d.node2, "systemctl stop pacemaker; journalctl -b -u quorate-crmd | grep 'told sbd that this node has stopped cleanly'")
	d.outlastSBD(d.node2)
	d.awaitArmedWatchdog(d.node2)
	d.run(d.node2, "systemctl is-active sbd; systemctl start pacemaker")
	d.await(d.node2, "test -e /run/quorate-watchdog-deadline && crm_mon -1", "Online: [ node1 node2 node3 ]")
	d.wantEvents()
	d.logf("sbd has spared a node that stopped its Pacemaker daemons")

	d.node1.SetConnected(false)
	first := d.awaitReset(d.node1, func() {
		if d.shows(d.node2, "mountpoint /srv/data") == nil && d.node1.Running() {
			t.Fatal("node2 mounted the disk before node1 was reset")
		}
	})
	client.awaitWrites(d.node2)
	client.verify(d.node2, file)

	// Without watchdog fencing, only sbd can reset a node. When node2 stops, node3 loses quorum.
	d.run(d.node2, "crm -w resource stop data; crm configure property stonith-enabled=false stonith-watchdog-timeout=0")
	d.await(d.node3, "test ! -e /run/quorate-watchdog-deadline")
	d.wantEvents(first)
	d.run(d.node2, "systemctl stop corosync")
	second := d.awaitReset(d.node3, func() {})
	d.outlastSBD(d.node2)
	d.await(d.node2, "cat /sys/class/watchdog/watchdog0/state", "inactive")
	d.wantEvents(first, second)
}

func TestDebiansSBDSparesAHealthyNodeThatLosesItsDisk(t *testing.T) {
	d := newDrill(t)
	const disk = "/dev/disk/by-id/virtio-spare"
	d.run(d.node1, fmt.Sprintf("sbd -d %s -1 %d -4 %d create", disk, watchdogTimeout, 2*watchdogTimeout))
	d.startDebianSBD("echo SBD_DEVICE=" + disk + " >>/etc/default/sbd")
	d.run(d.node1, "dd if=/dev/zero of="+disk+" bs=1M count=1 oflag=direct")
	for _, n := range d.Nodes {
		d.await(n, "journalctl -b -t sbd", "surviving on pacemaker")
	}
	d.outlastSBD(d.node1)
	d.wantEvents()

	// Keep the other nodes from switching node1 off before sbd acts.
	d.removePowerSwitch()
	d.node1.SetConnected(false)
	d.wantEvents(d.awaitReset(d.node1, func() {}))
}
