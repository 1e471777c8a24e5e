// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

func TestLVMKeepsRecordsThroughMoveAndFailover(t *testing.T) {
	d := newDrill(t)
	page := d.openPage("recipes/lvm")
	page.run("Setting it up")
	client, file := d.startFileClient(d.node1, "/srv/data")

	page.run("Moving it")
	client.awaitWrites(d.node2)
	d.run(d.node1, "test ! -e /dev/mapper/store-data")
	page.run("Testing a failover")
	client.awaitWrites(d.node1)

	client.verify(d.node1, file)
	d.wantEvents(vm.Event{Node: "node2", Cause: vm.Fenced})
	d.wantNoFailures()
}
