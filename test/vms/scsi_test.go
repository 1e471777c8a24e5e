// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"testing"
)

const (
	arrayName = "iqn.2026-01.org.example:array"
	arrayDisk = "/dev/disk/by-path/ip-198.51.100.13:3260-iscsi-" + arrayName + "-lun-0"
)

// attachArray connects all nodes to a SCSI disk that supports persistent reservations. node3 is the disk array.
func (d *drill) attachArray() {
	d.t.Helper()
	d.run(d.node3, fmt.Sprintf(`targetcli <<END
/backstores/block create disk /dev/disk/by-id/local
/iscsi create %[1]s
/iscsi/%[1]s/tpg1/luns create /backstores/block/disk
$(for i in 1 2 3; do echo /iscsi/%[1]s/tpg1/acls create iqn.2026-01.org.example:node$i; done)
END
mkdir -p "$(cat /sys/kernel/config/target/dbroot)/pr"`, arrayName))
	d.runStep(step{where: "all", script: `set -e # log in now and at every boot
sed -i 's/^node.startup = manual/node.startup = automatic/' /etc/iscsi/iscsid.conf
systemctl enable --no-reload iscsid open-iscsi
systemctl start iscsid
iscsiadm -m discovery -t sendtargets -p 198.51.100.13 --login
sync`})
	for _, n := range d.Nodes {
		d.await(n, "test -b "+arrayDisk)
	}
}

func TestSCSIFencingRefusesWritesOfFencedNode(t *testing.T) {
	d := newDrill(t)
	d.removePowerSwitch()
	d.attachArray()
	page := d.openPage("recipes/scsi-fencing", "/dev/disk/by-id/shared", arrayDisk)
	page.run("Setting it up")
	client, file := d.startFileClient(d.node1, "/srv/data")

	page.run("Testing a failover")
	client.awaitWrites(d.node2)
	page.run("Moving back")
	client.awaitWrites(d.node1)
	page.run("Checking that the disk refuses a fenced node")
	client.awaitWrites(d.node2)

	client.verify(d.node2, file)
	d.wantEvents() // node1 was fenced without a reset
	d.wantNoFailures()
}
