// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

// This test runs DLM and lvmlockd from Debian's units and mounts GFS2 by hand, so the cluster knows about none of them.
// A clean stop must cause no fencing. A node that loses one of its daemons must stay out until it is fenced.
func TestDLMStopsBeforeMessagingAndFailedNodeStaysOut(t *testing.T) {
	d := newDrill(t)
	for _, n := range d.Nodes {
		d.run(n, `mkdir -p /etc/dlm /srv/data
echo post_join_delay=600 >/etc/dlm/dlm.conf
sed -i 's/# use_lvmlockd = 0/use_lvmlockd = 1/' /etc/lvm/lvm.conf
sync
systemctl start dlm`)
	}
	d.run(d.node1, "! quorate check | grep DLM")
	d.stopWithLockspaces()

	const mount = "systemctl start quorate.target dlm; mount -t gfs2 /dev/disk/by-id/shared /srv/data"
	d.run(d.node1, "wipefs -a /dev/disk/by-id/shared; mkfs.gfs2 -O -p lock_dlm -j 3 -J 8 -t lab:data /dev/disk/by-id/shared")
	d.run(d.node2, mount+"; systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl reboot")
	d.awaitPowerOff(d.node2)
	d.powerOn(d.node2)
	rebooted := vm.Event{Node: "node2", Cause: vm.Self}
	d.wantEvents(rebooted)

	for _, n := range d.Nodes {
		d.run(n, mount)
	}
	d.await(d.node3, "crm_mon -1", "Online: [ node1 node2 node3 ]")
	d.failUnderGFS2(d.node2, "systemctl kill --signal=KILL quorate-messagingd", "abandoned DLM lockspaces (data)")
	d.wantEvents(rebooted, fenced(d.node2))
	d.powerOn(d.node2)
	d.run(d.node2, mount)
	d.await(d.node3, "crm_mon -1", "Online: [ node1 node2 node3 ]")
	d.failUnderGFS2(d.node1, "systemctl kill --signal=KILL dlm", "another node killed this daemon")
	d.wantEvents(rebooted, fenced(d.node2), fenced(d.node1))
}

// stopWithLockspaces stops corosync.service on node1 while lvmlockd and another user have lockspaces there.
func (d *drill) stopWithLockspaces() {
	d.t.Helper()
	d.run(d.node1, `systemctl start lvmlockd lvmlocks
vgcreate --shared store /dev/disk/by-id/shared
dlm_tool join held
systemctl stop --no-block corosync`)
	d.await(d.node1, "journalctl -u quorate-stop-gate@corosync", "held", "or this node will be fenced")
	d.run(d.node1, "systemctl is-active quorate-messagingd; dlm_tool leave held")
	d.await(d.node1, "systemctl list-jobs", "No jobs")
	d.run(d.node1, `! pidof messagingd dlm_controld lvmlockd && test -z "$(ls /sys/kernel/dlm; systemctl --failed --no-legend list-units dlm*)" || exit 1
systemctl start quorate.target dlm`)
	d.await(d.node3, "crm_mon -1", "Online: [ node1 node2 node3 ]")
	d.wantEvents()
	d.logf("node1 has stopped and returned without fencing")
}

func (d *drill) awaitPowerOff(n *vm.Node) {
	d.t.Helper()
	d.until(func() error {
		if n.Running() {
			return fmt.Errorf("%s is still running", n.Name)
		}
		return nil
	})
}

// failUnderGFS2 runs a command that breaks a node while it holds the lock of a file. The node's messagingd must have logged
// the message and stopped for good when the power switch acts, and node3 must then get the lock.
func (d *drill) failUnderGFS2(n *vm.Node, command, message string) {
	d.t.Helper()
	const state = `for i in $(seq 20); do systemctl --quiet is-failed quorate-messagingd && break; sleep 1; done
systemctl show -p ActiveState -p ExecMainStatus quorate-messagingd; journalctl -b -n 40 -u quorate-messagingd`
	seen := make(chan error, 1)
	d.BeforeFencing(func(target *vm.Node) {
		select {
		case seen <- d.shows(target, state, "ExecMainStatus=100", "ActiveState=failed", message):
		default: // the test reports the additional fencing
		}
	})
	before := len(d.Events())
	d.run(n, "uname -n >/srv/data/note; sync /srv/data/note; "+command)
	d.until(func() error {
		if len(d.Events()) == before {
			return fmt.Errorf("%s has not been fenced", n.Name)
		}
		return nil
	})
	select {
	case err := <-seen:
		if err != nil {
			d.t.Fatal(err)
		}
	default:
		d.t.Fatalf("a node was reset without the power switch: %v", d.Events())
	}
	d.await(d.node3, "cat /srv/data/note", n.Name)
	d.logf("%s stayed out and was fenced after: %s", n.Name, command)
}
