// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

func TestDRBDKeepsRecordsThroughFailoverAndFailback(t *testing.T) {
	d := newDrill(t)
	page := d.openPage("recipes/drbd")
	page.run("Setting it up")
	client, file := d.startFileClient(d.node1, "/srv/data")

	page.run("Testing a failover")
	client.awaitWrites(d.node2) // node1 can get these records only by resynchronizing
	page.run("Moving back")
	client.awaitWrites(d.node1)

	client.verify(d.node1, file)
	d.wantEvents(vm.Event{Node: "node1", Cause: vm.Fenced})
	d.wantNoFailures()
}
