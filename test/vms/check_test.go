// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import "testing"

// Containers share the host's clock, so only virtual machines can show clocks that differ.
func TestCheckFindsAWrongClock(t *testing.T) {
	d := newDrill(t)
	d.run(d.node3, "date -s '+5 minutes'")
	const finding = "WARNING [clock] the clock of node3 is "
	for _, n := range d.Nodes {
		d.await(n, "quorate check || true", finding, " ahead of that of node")
	}
	d.logf("%s", d.run(d.node1, "quorate check || echo exit code $?"))
}
