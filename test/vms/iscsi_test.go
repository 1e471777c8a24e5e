// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

func TestLIOKeepsRecordsThroughMoveAndFailover(t *testing.T) {
	const disk = "/dev/disk/by-path/ip-198.51.100.100:3260-iscsi-iqn.2026-01.org.example:store-lun-1"
	d := newDrill(t)
	page := d.openPage("recipes/iscsi-lio")
	page.run("Setting it up")
	page.run("Logging in")
	client := d.startClient(func(number int) string { return writeRecord(number, "oflag=direct conv=nocreat of="+disk) }, d.node3)
	client.awaitWrites(d.node3)

	page.run("Moving it")
	client.awaitWrites(d.node3)
	page.run("Testing a failover")
	client.awaitWrites(d.node3)

	client.verify(d.node1, "/dev/disk/by-id/shared")
	client.wantNoErrors()
	d.wantEvents(vm.Event{Node: "node2", Cause: vm.Fenced})
	d.wantNoFailures()
}
