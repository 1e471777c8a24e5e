// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/test/internal/vm"
)

func TestWatchdogFencesNodesButToleratesMemoryExhaustion(t *testing.T) {
	d := newDrill(t)
	d.removePowerSwitch()
	d.run(d.node1, fmt.Sprintf("crm configure property stonith-enabled=true stonith-watchdog-timeout=%ds", 2*watchdogTimeout))
	client, file := d.startWatchedService()
	d.moveService(d.node2, client)
	d.wantEvents()

	// Only the hardware can reset a node whose kernel has panicked.
	d.run(d.node2, `sysctl kernel.panic=0
systemd-run --on-active=3 --timer-property=AccuracySec=1 sh -c 'echo c >/proc/sysrq-trigger'`)
	d.awaitResetBeforeTakeover(d.node2, vm.Watchdog, d.node1)
	client.awaitWrites(d.node1)
	d.rejoin(d.node2)

	d.node1.CutPower()
	client.awaitWrites(d.node2)
	d.await(d.node2, "stonith_admin --last node1", "Node node1 last fenced at")

	d.exhaustMemory(d.node2, client)
	client.verify(d.node2, file)
	d.wantEvents(vm.Event{Node: "node2", Cause: vm.Watchdog})
}
